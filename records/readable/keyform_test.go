package readable

import (
	"fmt"
	"strings"
	"testing"
)

func TestOf(t *testing.T) {
	for typed, want := range map[string]string{
		"order-17":                             "",
		"007":                                  "",
		`DOM\user`:                             "",
		`"a"`:                                  "61 61",
		`""`:                                   " ",
		`a\nb`:                                 "610a62",
		`\xfc`:                                 "fc c3bc",
		"200":                                  "00000000000000c8 000000c8 00c8",
		"-2":                                   "fffffffffffffffe fffffffe fffe",
		"12849":                                "0000000000003231 00003231 3231?",
		"1234567890123":                        "0000011f71fb04cb",
		"1.5":                                  "3ff8000000000000 3fc00000",
		"123E4567-E89B-12D3-A456-426614174000": fmt.Sprintf("123e4567e89b12d3a456426614174000 %x", "123e4567-e89b-12d3-a456-426614174000"),
	} {
		var got []string
		for _, f := range KeyForms(typed) {
			got = append(got, fmt.Sprintf("%x", f.Key)+map[bool]string{true: "?"}[f.IsDoubtful])
		}
		if text := strings.Join(got, " "); text != want {
			t.Errorf("%s: got %q, want %q", typed, text, want)
		}
	}
}

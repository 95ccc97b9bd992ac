package overview

import "testing"

func TestCutKeepsWholeClauses(t *testing.T) {
	const text = "LOST: 40 records; still on brokers 1 and 3; plus 504 aborted records"
	for width, want := range map[int]string{
		42: "LOST: 40 records; still on …",
		50: "LOST: 40 records; still on brokers 1 and 3; …",
	} {
		if got := wordsThatFit(text, " …", width, 1); got != want {
			t.Errorf("%d columns: got %q, want %q", width, got, want)
		}
	}
}

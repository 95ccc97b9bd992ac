package visible

import "testing"

func TestAFewInvalidBytesAreStillText(t *testing.T) {
	for data, want := range map[string]bool{
		"Z\xfcrich":                 true,
		"Gr\xfc\xdfe aus K\xf6ln\n": true,
		"東京\xf0\x9f\x98":            true,
		"@Y\xb333333":               false,
		"ab\xffc":                   false,
		"\x08\x96\x01 is a field of Protobuf before a long text": false,
	} {
		if got := IsText([]byte(data)); got != want {
			t.Errorf("IsText(%q) = %v, want %v", data, got, want)
		}
	}
}

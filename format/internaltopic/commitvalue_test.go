package internaltopic

import "testing"

// Whatever ReadValue accepts, with any one byte changed or cut anywhere, Decode reads the same.
func TestReadValueMatchesDecode(t *testing.T) {
	key := []byte("\x00\x01\x00\x01g\x00\x01t\x00\x00\x00\x00")
	check := func(value []byte) bool {
		got := OffsetCommit{Group: "g", Topic: "t"}
		if !got.ReadValue(value) {
			return false
		}
		rec := ConsumerOffsets.Decode(key, value)
		if want, ok := rec.OffsetCommit(); !ok || got != want {
			t.Fatalf("%q: %+v, want %+v (%v)", value, got, want, rec.Err)
		}
		return true
	}
	for _, value := range []string{
		"\x00\x03-offset-epoc\x00\x02md--time--",
		"\x00\x04-offset-epoc\x01--time--\x00",
		"\x00\x04-offset-epoc\x03md--time--\x01\x00\x10----topic-id----",
	} {
		if !check([]byte(value)) {
			t.Errorf("%q is not read", value)
		}
		for i := range len(value) {
			changed := []byte(value)
			check(changed[:i])
			for range 255 {
				changed[i]++
				check(changed)
			}
		}
	}
}

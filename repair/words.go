package repair

import "fmt"

// offsetsOf names the offsets [from, to), shown inclusively.
func offsetsOf(from, to int64) string {
	if to <= from+1 {
		return fmt.Sprintf("offset %d", from)
	}
	return fmt.Sprintf("offsets %d–%d", from, to-1)
}

// wereOf and areOf are offsetsOf with its verb.
func wereOf(from, to int64) string { return offsetsOf(from, to) + verb(from, to, " was", " were") }
func areOf(from, to int64) string  { return offsetsOf(from, to) + verb(from, to, " is", " are") }

func verb(from, to int64, one, many string) string {
	if to <= from+1 {
		return one
	}
	return many
}

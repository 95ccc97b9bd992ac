package wire

import "strconv"

// Error says that the bytes ended early or do not form the type that was asked for.
type Error struct {
	Pos  int64  // byte position in the slice where the failed read began
	What string // for example "int32: 4 bytes needed, 1 left"
	// Short is set if the input ended in the middle of the value.
	Short bool
	// Null names a field that is null, or has a negative length, where that is not allowed.
	Null string
}

func (e *Error) Error() string {
	return "at byte " + strconv.FormatInt(e.Pos, 10) + ": " + e.What
}

package readable

import (
	"bytes"
	"compress/zlib"
	"errors"
	"io"
	"unicode"
	"unicode/utf8"

	"kafsck/internal/visible"
)

// errNotZlib says that a value only begins like zlib, as one in 2,000 of all others does.
var errNotZlib = errors.New("not zlib")

// usualZlibMethod is the first byte of zlib with the default window.
const usualZlibMethod = 0x78

// isZlibHeader tests the first two bytes by RFC 1950. A stream with a preset dictionary cannot be inflated.
func isZlibHeader(method, flags byte) bool {
	const deflate, largestWindow, hasDictionary = 8, 7, 0x20
	isDeflate := method&0x0f == deflate && method>>4 <= largestWindow
	return isDeflate && flags&hasDictionary == 0 && (uint(method)<<8|uint(flags))%31 == 0
}

// beginsLikeZlib rules out plain text such as "HKD 100" or "x^2".
func beginsLikeZlib(b []byte) bool {
	const enough = 64
	return len(b) > 2 && isZlibHeader(b[0], b[1]) && !isPlainText(b[:min(len(b), enough)])
}

// isPlainText is stricter than visible.IsText, which accepts too much of what random bytes inflate to. The last character
// may be cut off.
func isPlainText(b []byte) bool {
	b = visible.WholeRunes(b)
	return utf8.Valid(b) && !bytes.ContainsFunc(b, func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) })
}

// inflate unpacks one or more streams of zlib.
func (u *unpacker) inflate(b []byte) ([]byte, error) {
	u.content.Reset()
	rest := bytes.NewReader(b)
	for isFirst := true; isFirst || beginsLikeZlib(b[len(b)-rest.Len():]); isFirst = false {
		err := u.inflateStream(rest)
		switch {
		case err == nil:
		case isFirst && !inflatesInPart(b[:len(b)-rest.Len()], u.content.Bytes(), rest.Len() == 0):
			return nil, errNotZlib
		default:
			return u.content.Bytes(), err
		}
	}
	return u.content.Bytes(), nil
}

func (u *unpacker) inflateStream(from *bytes.Reader) (err error) {
	if used, ok := u.zlib.(zlib.Resetter); ok {
		err = used.Reset(from, nil)
	} else {
		var fresh io.Reader
		if fresh, err = zlib.NewReader(from); err == nil {
			u.zlib = fresh
		}
	}
	if err != nil {
		return err
	}
	return u.readAll(u.zlib)
}

// inflatesInPart reports whether the bytes that were read before a failure are too many or too regular for chance. Most
// bytes are valid codes in a block with the fixed table, whereas the other kinds of block begin with what is in effect a
// checksum. isCutOff means that the failure came only at the end of the value.
func inflatesInPart(read, inflated []byte, isCutOff bool) bool {
	const (
		fixedTable = 1
		// Less than one in a million of all random values gets this far.
		anyContent, anyText                  = 1000, 18
		usualContent, usualCutOff, usualText = 100, 24, 10
	)
	if len(inflated) == 0 {
		return false
	}
	if read[2]>>1&3 != fixedTable || len(read) >= anyContent {
		return true
	}
	isText := isPlainText(inflated)
	if read[0] != usualZlibMethod {
		return isText && len(read) >= anyText
	}
	return len(read) >= usualContent || (isText && len(read) >= usualText) || (isCutOff && len(read) >= usualCutOff)
}

// This file says which stored keys a typed key may stand for: those that kafsck prints so, and those that Kafka's
// serializers make of a number or a UUID.

package readable

import (
	"encoding/binary"
	"encoding/hex"
	"math"
	"strconv"
	"strings"

	"kafsck/internal/lazy"
	"kafsck/internal/visible"
)

// KeyForm is a key that a typed text stands for, without being that text.
type KeyForm struct {
	Key string
	// Name completes "the key matched …".
	Name string
	// IsDoubtful marks the encoding of a number that is itself a text, as "21" is the Short 12849. Among text keys it would
	// select the records of another key.
	IsDoubtful bool
}

// KeyForms returns the forms of a typed key, apart from hex.
func KeyForms(typed string) []KeyForm { return append(PrintedKeys(typed), serialized(typed)...) }

// PrintedKeys returns the keys that are printed as a text with quotes or escapes.
func PrintedKeys(typed string) (forms []KeyForm) {
	add := func(name string, keys ...string) {
		for _, key := range keys {
			forms = append(forms, KeyForm{Key: key, Name: name})
		}
	}
	if strings.Contains(typed, `\`) {
		add("with its escapes resolved", visible.Unescape(typed)...)
	}
	if len(typed) >= 2 && typed[0] == '"' && typed[len(typed)-1] == '"' {
		add("without its quotes", typed[1:len(typed)-1])
		add("without its quotes", visible.Unquote(typed)...)
	}
	return forms
}

var (
	uuid     = lazy.Regexp(`^[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}$`)
	fraction = lazy.Regexp(`^-?\d+\.\d+([eE]-?\d+)?$`)
)

func serialized(typed string) []KeyForm {
	if uuid().MatchString(typed) {
		b, _ := hex.DecodeString(strings.ReplaceAll(typed, "-", "")) // The pattern allows only pairs of digits.
		// UUIDSerializer writes the text in lower case. Other serializers write the 16 bytes.
		return []KeyForm{{Key: string(b), Name: "as a binary UUID"}, {Key: strings.ToLower(typed), Name: "in lower case"}}
	}
	if x, err := strconv.ParseFloat(typed, 64); err == nil && fraction().MatchString(typed) {
		return []KeyForm{number("as a Double", math.Float64bits(x), 8), number("as a Float", uint64(math.Float32bits(float32(x))), 4)}
	}
	n, err := strconv.ParseInt(typed, 10, 64)
	if err != nil || strconv.FormatInt(n, 10) != typed { // 007 is a text
		return nil
	}
	forms := []KeyForm{number("as a Long", uint64(n), 8)}
	if n == int64(int32(n)) {
		forms = append(forms, number("as an Integer", uint64(n), 4))
	}
	if n == int64(int16(n)) {
		forms = append(forms, number("as a Short", uint64(n), 2))
	}
	return forms
}

// number returns the last bytes of a number in big-endian order, as Kafka's serializers write them.
func number(name string, bits uint64, size int) KeyForm {
	key := string(binary.BigEndian.AppendUint64(nil, bits)[8-size:])
	isText := !strings.ContainsFunc(key, func(r rune) bool { return r < ' ' || r > '~' })
	return KeyForm{Key: key, Name: name, IsDoubtful: isText}
}

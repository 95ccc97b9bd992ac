package jsonpath

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"strings"
)

// The functions here take the position at which a part of the grammar begins, and return the position after it.

const (
	// invalid is returned in place of a position after a syntax error.
	invalid = -1
	// maxDepth is the limit of encoding/json.
	maxDepth = 10_000
)

// at returns b[i], or 0 if there is no such byte.
func at(b []byte, i int) byte {
	if uint(i) < uint(len(b)) {
		return b[i]
	}
	return 0
}

var isSpace = [256]bool{' ': true, '\t': true, '\n': true, '\r': true}

func space(b []byte, i int) int {
	for uint(i) < uint(len(b)) && isSpace[b[i]] {
		i++
	}
	return i
}

// value scans any value, and stores it in n unless that is nil.
func value(b []byte, i int, n *Node, depth int) (end int) {
	if n != nil {
		n.clear()
	}
	switch at(b, i) {
	case '"':
		end, _ = quoted(b, i)
	case '{':
		end = object(b, i, n, depth+1)
	case '[':
		end = array(b, i, n, depth+1)
	case 't':
		end = word(b, i, "true")
	case 'f':
		end = word(b, i, "false")
	case 'n':
		end = word(b, i, "null")
	default:
		end = number(b, i)
	}
	if n != nil && end != invalid {
		n.Raw = b[i:end]
	}
	return end
}

func object(b []byte, i int, n *Node, depth int) int {
	if depth > maxDepth {
		return invalid
	}
	i = space(b, i+1)
	if at(b, i) == '}' {
		return i + 1
	}
	for at(b, i) == '"' {
		end, isPlain := quoted(b, i)
		colon := space(b, end)
		if at(b, colon) != ':' {
			return invalid
		}
		var child *Node
		if n != nil {
			child = n.member(b[i:end], isPlain)
		}
		i = space(b, value(b, space(b, colon+1), child, depth))
		if at(b, i) != ',' {
			return closing(b, i, '}')
		}
		i = space(b, i+1)
	}
	return invalid
}

func array(b []byte, i int, n *Node, depth int) int {
	if depth > maxDepth {
		return invalid
	}
	i = space(b, i+1)
	if at(b, i) == ']' {
		return i + 1
	}
	for index := 0; ; index++ {
		var child *Node
		if n != nil {
			child = n.element(index)
		}
		i = space(b, value(b, i, child, depth))
		if at(b, i) != ',' {
			return closing(b, i, ']')
		}
		i = space(b, i+1)
	}
}

func closing(b []byte, i int, bracket byte) int {
	if at(b, i) != bracket {
		return invalid
	}
	return i + 1
}

// quoted scans a string, and reports whether it is ASCII without escapes.
func quoted(b []byte, i int) (end int, isPlain bool) {
	isPlain = true
	for i++; i != invalid; {
		if i+8 <= len(b) {
			n := ordinaryBytes(binary.LittleEndian.Uint64(b[i : i+8]))
			i += n
			if n == 8 {
				continue
			}
		}
		switch c := at(b, i); {
		case c == '"':
			return i + 1, isPlain
		case c < ' ':
			return invalid, false
		case c == '\\':
			isPlain = false
			i = escape(b, i)
		default:
			isPlain = isPlain && c < 0x80
			i++
		}
	}
	return invalid, false
}

// ordinaryBytes counts the bytes before the first quote, backslash, control character or byte outside ASCII. Each term
// sets the high bit of such a byte.
func ordinaryBytes(word uint64) int {
	const ones = 0x0101010101010101
	special := ((word ^ ones*'"') - ones) | ((word ^ ones*'\\') - ones) | (word - ones*' ') | word
	return bits.TrailingZeros64(special&(ones*0x80)) / 8
}

func escape(b []byte, i int) int {
	if strings.IndexByte(`"\/bfnrt`, at(b, i+1)) >= 0 {
		return i + 2
	}
	if at(b, i+1) != 'u' {
		return invalid
	}
	end := i + len(`\u0000`)
	for i += 2; i < end; i++ {
		if strings.IndexByte("0123456789abcdefABCDEF", at(b, i)) < 0 {
			return invalid
		}
	}
	return end
}

func word(b []byte, i int, want string) int {
	if !bytes.HasPrefix(b[i:], []byte(want)) {
		return invalid
	}
	return i + len(want)
}

func number(b []byte, i int) int {
	if at(b, i) == '-' {
		i++
	}
	if at(b, i) == '0' {
		i++
	} else {
		i = digits(b, i)
	}
	if at(b, i) == '.' {
		i = digits(b, i+1)
	}
	if c := at(b, i); c != 'e' && c != 'E' {
		return i
	}
	if c := at(b, i+1); c == '+' || c == '-' {
		i++
	}
	return digits(b, i+1)
}

// digits scans at least one digit.
func digits(b []byte, first int) int {
	i := first
	for uint(i) < uint(len(b)) && b[i]-'0' <= 9 {
		i++
	}
	if i == first {
		return invalid
	}
	return i
}

// Package properties reads the syntax of Java's .properties files.
package properties

import (
	"bytes"
	"errors"
	"strconv"
	"unicode/utf16"
)

var errUnicodeEscape = errors.New(`malformed \u escape`)

// Property is one logical line of a properties file.
type Property struct {
	Key, Value string
	Line       int    // the physical line on which it begins, counted from 1
	Text       []byte // the logical line, continuations joined
	Err        error  // set for a malformed \u escape, at which Java stops reading
}

// Parse reads the syntax of java.util.Properties.load(InputStream):
// ISO-8859-1 bytes; natural lines end in LF, CR or CRLF; blank lines and lines
// whose first character is # or ! are skipped; an odd number of backslashes at
// the end of a line joins the next one without its leading white space; the key
// ends at the first unescaped =, : or white space.
func Parse(b []byte) []Property { return parse(b, latin1) }

// ParseUTF8 is Parse for text that has been decoded, as Properties.load(Reader) gets it.
func ParseUTF8(b []byte) []Property { return parse(b, bytes.Runes) }

func latin1(b []byte) []rune {
	text := make([]rune, len(b))
	for i, c := range b {
		text[i] = rune(c)
	}
	return text
}

func parse(b []byte, decode func([]byte) []rune) []Property {
	var out []Property
	r := propertyLines{b: b, natural: 1}
	for {
		text, line, ok := r.next()
		if !ok {
			return out
		}
		p := Property{Line: line, Text: text}
		key, value := splitProperty(text)
		p.Key, p.Err = unescape(decode(key))
		if p.Err == nil {
			p.Value, p.Err = unescape(decode(value))
		}
		out = append(out, p)
	}
}

// propertyLines yields logical lines (Properties.LineReader.readLine).
type propertyLines struct {
	b       []byte
	pos     int
	natural int // the number of the physical line that contains pos
}

func (r *propertyLines) next() (text []byte, line int, ok bool) {
	skipWhite, continued, backslash := true, false, false
	for r.pos < len(r.b) {
		at := r.natural
		c := r.take()
		eol := c == '\n' || c == '\r'
		if skipWhite {
			if c == ' ' || c == '\t' || c == '\f' || eol && !continued {
				continue
			}
			skipWhite, continued = false, false
		}
		if len(text) == 0 {
			if c == '#' || c == '!' {
				for r.pos < len(r.b) {
					if c := r.take(); c == '\n' || c == '\r' {
						break
					}
				}
				skipWhite = true
				continue
			}
			line = at
		}
		if !eol {
			text = append(text, c)
			backslash = c == '\\' && !backslash
			continue
		}
		if len(text) == 0 {
			skipWhite = true
			continue
		}
		if !backslash {
			return text, line, true
		}
		if r.pos >= len(r.b) {
			break
		}
		text = text[:len(text)-1]
		skipWhite, continued, backslash = true, true, false
	}
	if len(text) == 0 {
		return nil, 0, false
	}
	if backslash {
		text = text[:len(text)-1]
	}
	return text, line, true
}

// take returns the next byte. It returns a CRLF pair as a single CR.
func (r *propertyLines) take() byte {
	c := r.b[r.pos]
	r.pos++
	if c == '\r' && r.pos < len(r.b) && r.b[r.pos] == '\n' {
		r.pos++
	}
	if c == '\r' || c == '\n' {
		r.natural++
	}
	return c
}

// splitProperty cuts a logical line into key and value (Properties.load0).
func splitProperty(text []byte) (key, value []byte) {
	white := func(c byte) bool { return c == ' ' || c == '\t' || c == '\f' }
	i, backslash, separator := 0, false, false
	for ; i < len(text); i++ {
		c := text[i]
		if !backslash && (c == '=' || c == ':' || white(c)) {
			break
		}
		backslash = c == '\\' && !backslash
	}
	key = text[:i]
	for ; i < len(text); i++ {
		if c := text[i]; !white(c) {
			if separator || c != '=' && c != ':' {
				break
			}
			separator = true
		}
	}
	return key, text[i:]
}

// unescape resolves \uXXXX, \t, \n, \r, \f; a backslash before anything else
// vanishes (Properties.loadConvert). The result is UTF-8.
func unescape(b []rune) (string, error) {
	var out []uint16
	for i := 0; i < len(b); i++ {
		c := b[i]
		if c != '\\' || i+1 >= len(b) {
			if c != '\\' {
				out = utf16.AppendRune(out, c)
			}
			continue
		}
		i++
		switch c = b[i]; c {
		case 'u':
			if len(b)-i <= 4 {
				return "", errUnicodeEscape
			}
			v, err := strconv.ParseUint(string(b[i+1:i+5]), 16, 16)
			if err != nil {
				return "", errUnicodeEscape
			}
			out = append(out, uint16(v))
			i += 4
		case 't':
			out = append(out, '\t')
		case 'n':
			out = append(out, '\n')
		case 'r':
			out = append(out, '\r')
		case 'f':
			out = append(out, '\f')
		default:
			out = utf16.AppendRune(out, c)
		}
	}
	return string(utf16.Decode(out)), nil
}

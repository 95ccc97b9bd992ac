package plan

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"kafsck/internal/jsondepth"
	"kafsck/internal/lists"
)

// Malformed says that a plan is invalid. No part of it may be carried out.
type Malformed struct {
	// Place says where: "line 12", "action a3, edit 2, file t-0/0.log".
	Place string
	Why   string
}

func (m *Malformed) Error() string { return "the plan, " + m.Place + ": " + m.Why }

func malformed(place, format string, args ...any) error {
	return &Malformed{Place: place, Why: fmt.Sprintf(format, args...)}
}

// Encode returns the indented document that Decode reads.
func (p *Plan) Encode() ([]byte, error) {
	var b bytes.Buffer
	err := newEncoder(&b, "").Encode(p)
	return b.Bytes(), err
}

// EncodeTo is like Encode. It encodes one input and one action at a time, because encoding/json needs several times the
// size of its result.
func (p *Plan) EncodeTo(w io.Writer) error {
	outline := *p
	outline.Inputs = lists.Head(p.Inputs, 1)
	outline.Actions = lists.Head(p.Actions, 1)
	text, err := outline.Encode()
	out := bufio.NewWriter(w)
	text, inputsErr := completeList(out, text, "inputs", p.Inputs)
	text, actionsErr := completeList(out, text, "actions", p.Actions)
	out.Write(text)
	return errors.Join(err, inputsErr, actionsErr, out.Flush())
}

// completeList writes an outline up to the first item of a list, and then the other items. It returns the rest of the
// outline.
func completeList[T any](out *bufio.Writer, outline []byte, name string, items []T) (rest []byte, err error) {
	const indent = "    "
	end := bytes.Index(outline, []byte("\n  \""+name+"\": [\n"))
	if end < 0 {
		return outline, nil
	}
	end += bytes.Index(outline[end:], []byte("\n  ]"))
	out.Write(outline[:end])
	var item bytes.Buffer
	e := newEncoder(&item, indent)
	for i := 1; i < len(items) && err == nil; i++ {
		item.Reset()
		err = e.Encode(&items[i])
		out.WriteString(",\n" + indent)
		out.Write(bytes.TrimSpace(item.Bytes()))
	}
	return outline[end:], err
}

func newEncoder(w io.Writer, prefix string) *json.Encoder {
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false)
	e.SetIndent(prefix, "  ")
	return e
}

// Decode reads and validates a plan. It refuses unknown and repeated fields, since a misspelled instruction
// would be silently ignored. The error is a *Malformed.
func Decode(b []byte) (*Plan, error) {
	if !utf8.Valid(b) {
		return nil, malformed(lineAt(b, firstInvalid(b)), "not UTF-8")
	}
	if err := checkNames(b); err != nil {
		return nil, err
	}

	// Check the version first: other versions have other fields.
	var head struct {
		Type    string `json:"type"`
		Version int    `json:"version"`
	}
	if err := json.Unmarshal(b, &head); err != nil {
		return nil, jsonError(b, err, 0)
	}
	switch {
	case head.Type != PlanType:
		return nil, malformed("type", "%q is not %q", abbreviate(head.Type), PlanType)
	case head.Version != PlanVersion:
		return nil, malformed("version", "the plan has version %d, but this kafsck knows version %d; use the kafsck that made it, or make a new plan", head.Version, PlanVersion)
	}
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	p := new(Plan)
	if err := d.Decode(p); err != nil {
		return nil, jsonError(b, err, d.InputOffset())
	}
	return p, p.Validate()
}

const PlanType = "repair-plan"

// jsonError adds the line number to an error from encoding/json.
func jsonError(b []byte, err error, at int64) error {
	why := err.Error()
	if x, ok := errors.AsType[*json.SyntaxError](err); ok {
		at, why = x.Offset, "invalid JSON: "+x.Error()
	}
	if x, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		at, why = x.Offset, fmt.Sprintf("%s: expected %s, found a %s", x.Field, x.Type, x.Value)
	}
	if errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, io.EOF) {
		at, why = int64(len(b)), "it ends too early; the file may be truncated"
	}
	return malformed(lineAt(b, at), "%s", why)
}

// lineAt names the line that holds byte at.
func lineAt(b []byte, at int64) string {
	return fmt.Sprint("line ", bytes.Count(b[:min(max(at, 0), int64(len(b)))], []byte{'\n'})+1)
}

func firstInvalid(b []byte) int64 {
	for i := 0; i < len(b); {
		r, n := utf8.DecodeRune(b[i:])
		if r == utf8.RuneError && n <= 1 {
			return int64(i)
		}
		i += n
	}
	return int64(len(b))
}

// checkNames refuses what encoding/json accepts but a reviewer would overlook: a repeated field (the last one wins), a
// field name in different letter case such as "LOSES", and anything after the document.
func checkNames(b []byte) error {
	d := json.NewDecoder(bytes.NewReader(b))
	d.UseNumber()
	type level struct {
		object bool
		name   bool // the next token of an object is a name
		names  map[string]bool
	}
	var open []level
	for {
		t, err := d.Token()
		if err == io.EOF && len(open) == 0 {
			return nil
		}
		if err != nil {
			return jsonError(b, err, d.InputOffset())
		}
		n := len(open) - 1
		if n >= 0 && open[n].object && open[n].name {
			if name, ok := t.(string); ok {
				if like := fieldNames()[strings.ToLower(name)]; len(like) > 0 && !slices.Contains(like, name) {
					return malformed(lineAt(b, d.InputOffset()), "unknown field %q; did you mean %q?", abbreviate(name), like[0])
				}
				if open[n].names[name] {
					return malformed(lineAt(b, d.InputOffset()), "%q appears twice in one object", name)
				}
				open[n].names[name] = true
				open[n].name = false
				continue
			}
		}
		switch t {
		case json.Delim('{'), json.Delim('['):
			if len(open) == jsondepth.Max {
				return malformed(lineAt(b, d.InputOffset()), "%v", jsondepth.ErrTooDeep)
			}
			open = append(open, level{object: t == json.Delim('{'), name: true, names: map[string]bool{}})
			continue
		case json.Delim('}'), json.Delim(']'):
			open = open[:n]
		}
		if n = len(open) - 1; n >= 0 {
			open[n].name = true
			continue
		}
		if _, err := d.Token(); err != io.EOF {
			return malformed(lineAt(b, d.InputOffset()), "unexpected text follows the plan")
		}
		return nil
	}
}

// abbreviate shortens a value for a message.
func abbreviate(s string) string {
	const most = 60
	if len(s) <= most {
		return s
	}
	return s[:most] + "…"
}

// fieldNames has the names of all fields of a plan, keyed by their lowercase form.
var fieldNames = sync.OnceValue(func() map[string][]string {
	names, seen := map[string][]string{}, map[reflect.Type]bool{}
	var walk func(t reflect.Type)
	walk = func(t reflect.Type) {
		switch t.Kind() {
		case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
			walk(t.Elem())
		case reflect.Struct:
			if seen[t] {
				return
			}
			seen[t] = true
			for i := range t.NumField() {
				f := t.Field(i)
				if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); name != "" && name != "-" {
					names[strings.ToLower(name)] = append(names[strings.ToLower(name)], name)
				}
				walk(f.Type)
			}
		}
	}
	walk(reflect.TypeFor[Plan]())
	return names
})

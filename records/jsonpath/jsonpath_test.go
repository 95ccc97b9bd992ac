package jsonpath

import (
	"bytes"
	"encoding/json"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
)

var (
	paths     = [][]any{{}, {"a"}, {"a", "b"}, {"a", 1}, {"é"}, {"\ufffd"}, {0, "a"}, {-1}}
	documents = []string{
		`{"a":{"b":17,"c":[true,false,null]},"é":"a longer \"text\" with \\ and \u00e9\ud83d\ude00"}`,
		` { "a" : {"b":1} , "\u0061" : [ -0.5e+10 , 1E2 ] , "\u00E9" : {} } `,
		"[{\"a\":\"\xff\"},[],0]", "{\"\xff\":10}", `"text"`, `12`,
	}
)

func decode(b []byte) (v any) {
	d := json.NewDecoder(bytes.NewReader(b))
	d.UseNumber()
	if !json.Valid(b) || d.Decode(&v) != nil {
		return nil
	}
	return v
}

func follow(v any, path []any) any {
	for _, step := range path {
		object, _ := v.(map[string]any)
		list, _ := v.([]any)
		v = nil
		if name, ok := step.(string); ok {
			v = object[name]
		} else if i := step.(int); i >= 0 && i < len(list) {
			v = list[i]
		}
	}
	return v
}

func compareWithStandardLibrary(t *testing.T, document []byte) {
	var root Node
	for _, path := range paths {
		root.Add(path)
	}
	root.Read([]byte(documents[0])) // Nothing may remain of an earlier document.
	root.Read(document)
	if got, want := root.Raw != nil, json.Valid(document); got != want || Valid(document) != want {
		t.Fatalf("%q: valid is %v, want %v", document, got, want)
	}
	all := decode(document)
	for _, path := range paths {
		if got, want := decode(root.Add(path).Raw), follow(all, path); !reflect.DeepEqual(got, want) {
			t.Fatalf("%q at %v: %v, want %v", document, path, got, want)
		}
	}
}

func TestChangedDocumentsAreReadAsEncodingJSONReadsThem(t *testing.T) {
	const alphabet = "{}[]\",:\\u01.eE-+ \n\x00\x1f\x7f\x80ab"
	random := rand.New(rand.NewPCG(1, 2))
	for range 20_000 {
		b := []byte(documents[random.IntN(len(documents))])
		for range random.IntN(3) {
			at := random.IntN(len(b) + 1)
			inserted := alphabet[random.IntN(len(alphabet)):][:random.IntN(2)]
			b = slices.Replace(b, at, min(at+random.IntN(2), len(b)), []byte(inserted)...)
		}
		if random.IntN(10) == 0 {
			b = b[:random.IntN(len(b)+1)]
		}
		compareWithStandardLibrary(t, b)
	}
	for _, depth := range []int{maxDepth, maxDepth + 1} {
		compareWithStandardLibrary(t, []byte(strings.Repeat("[", depth)+strings.Repeat("]", depth)))
	}
}

func FuzzRead(f *testing.F) {
	for _, document := range documents {
		f.Add([]byte(document))
	}
	f.Fuzz(compareWithStandardLibrary)
}

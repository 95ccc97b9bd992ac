// Package jsonpath finds some fields of a JSON document in one pass, without building its value.
//
// It agrees with encoding/json: a document that is invalid anywhere has no fields, names may have escapes, and the last
// of two members with the same name counts.
package jsonpath

import (
	"bytes"
	"encoding/json"
	"unicode/utf8"
)

// Node is a place in a document. The zero value is the root, with no paths below it. It is for one goroutine.
type Node struct {
	// Raw is the JSON at this place in the document that was read last, or nil if it has none.
	Raw []byte

	step     any // the name or index that leads here
	children []*Node
}

// Add returns the node at a path below n, which [Node.Read] will then fill in. A step is a string for a member of an
// object, or an int for an element of an array.
func (n *Node) Add(path []any) *Node {
	if len(path) == 0 {
		return n
	}
	for _, child := range n.children {
		if child.step == path[0] {
			return child.Add(path[1:])
		}
	}
	child := &Node{step: path[0]}
	n.children = append(n.children, child)
	return child.Add(path[1:])
}

// Read sets Raw in n and all nodes below it. They refer to the document's bytes.
func (n *Node) Read(document []byte) {
	end := value(document, space(document, 0), n, 0)
	if end == invalid || space(document, end) != len(document) {
		n.clear()
	}
}

// ReadLeniently is Read, but skips a byte order mark, and follows a path into a string that holds JSON itself.
func (n *Node) ReadLeniently(document []byte) {
	n.Read(bytes.TrimPrefix(document, []byte("\ufeff")))
	n.readStrings()
}

// readStrings reads the nodes below those that are strings.
func (n *Node) readStrings() {
	if raw := n.Raw; len(n.children) > 0 && len(raw) > 0 && raw[0] == '"' {
		n.ReadLeniently([]byte(Unquote(raw)))
		n.Raw = raw
		return
	}
	for _, child := range n.children {
		child.readStrings()
	}
}

func (n *Node) clear() {
	n.Raw = nil
	for _, child := range n.children {
		child.clear()
	}
}

// member returns the child for a name in quotes, or nil. isPlain means that the name is ASCII without escapes.
func (n *Node) member(quoted []byte, isPlain bool) *Node {
	name := quoted[1 : len(quoted)-1]
	if !isPlain {
		name = []byte(Unquote(quoted))
	}
	for _, child := range n.children {
		if wanted, ok := child.step.(string); ok && wanted == string(name) {
			return child
		}
	}
	return nil
}

// element returns the child for an index, or nil.
func (n *Node) element(index int) *Node {
	for _, child := range n.children {
		if wanted, ok := child.step.(int); ok && wanted == index {
			return child
		}
	}
	return nil
}

// Unquote decodes a valid JSON string.
func Unquote(quoted []byte) string {
	if bytes.IndexByte(quoted, '\\') < 0 && utf8.Valid(quoted) {
		return string(quoted[1 : len(quoted)-1])
	}
	var s string
	_ = json.Unmarshal(quoted, &s) // A valid string always decodes.
	return s
}

// Valid is json.Valid, but faster.
func Valid(document []byte) bool {
	var root Node
	root.Read(document)
	return root.Raw != nil
}

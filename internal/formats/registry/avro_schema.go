package registry

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/twmb/avro"
)

// avroTypes holds the named types of a schema and of its references.
type avroTypes struct {
	cache avro.SchemaCache
	named map[string]*avro.SchemaNode
}

func compileAvro(s *schema, refs []reference, files []*schema) (decoder, error) {
	t := &avroTypes{named: map[string]*avro.SchemaNode{}}
	for _, ref := range refs {
		if _, err := t.parse(ref.target.Text); err != nil {
			return nil, err
		}
	}
	root, err := t.parse(s.Text)
	if err != nil && s.path != "" {
		t.parseShared(files)
		root, err = t.parse(s.Text)
	}
	if err != nil {
		return nil, err
	}
	return func(out *output, payload []byte) (string, error) {
		return fullName(root.Namespace, root.Name), decodeAvro(out, payload, root, t.named)
	}, nil
}

// parseShared adds the types of the source files without an id. Files do not list what they
// need, so each pass takes those that have become complete.
func (t *avroTypes) parseShared(files []*schema) {
	left := slices.DeleteFunc(slices.Clone(files), func(f *schema) bool { return f.Format != formatAvro || f.ID != nil })
	for before := -1; len(left) != before; {
		before = len(left)
		left = slices.DeleteFunc(left, func(f *schema) bool {
			_, err := t.parse(f.Text)
			return err == nil
		})
	}
}

func (t *avroTypes) parse(text string) (*avro.SchemaNode, error) {
	var tree any
	if err := json.Unmarshal([]byte(text), &tree); err != nil {
		return nil, err
	}
	dropDefaults(tree)
	plain, err := json.Marshal(tree)
	if err != nil {
		return nil, err
	}
	parsed, err := t.cache.Parse(string(plain), avro.WithLaxNames(nil))
	if err != nil {
		return nil, err
	}
	root := parsed.Root()
	t.index(root)
	return root, nil
}

// dropDefaults removes default values. Decoding does not use them, and registries hold many that
// the specification forbids, such as "null" in quotes.
func dropDefaults(tree any) {
	switch tree := tree.(type) {
	case map[string]any:
		delete(tree, "default")
		for _, child := range tree {
			dropDefaults(child)
		}
	case []any:
		for _, child := range tree {
			dropDefaults(child)
		}
	}
}

func (t *avroTypes) index(n *avro.SchemaNode) {
	switch n.Type {
	case "record", "error", "enum", "fixed":
		if dot := strings.LastIndexByte(n.Name, '.'); dot >= 0 {
			n.Namespace = n.Name[:dot]
		}
		t.named[fullName(n.Namespace, n.Name)] = n
		for i := range n.Fields {
			t.index(&n.Fields[i].Type)
		}
	case "array":
		t.index(n.Items)
	case "map":
		t.index(n.Values)
	case "union":
		for i := range n.Branches {
			t.index(&n.Branches[i])
		}
	}
}

func fullName(namespace, name string) string {
	if namespace == "" || strings.Contains(name, ".") {
		return name
	}
	return namespace + "." + name
}

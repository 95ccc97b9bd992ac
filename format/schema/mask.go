package schema

// Mask overwrites bytes that must not be disclosed.
func Mask(b []byte) {
	for i := range b {
		b[i] = '*'
	}
}

// EachField calls visit with the bytes of every string and byte field, nested ones included. The
// field is nil for a tag that the table does not know. The bytes are those that s was decoded from.
func (s *Struct) EachField(visit func(f *Field, content []byte)) {
	for i := range s.values {
		f, v := &s.fields[i], &s.values[i]
		if !f.Array && (f.Type == String || f.Type == Bytes) {
			visit(f, v.raw)
		}
		for _, element := range v.list {
			visit(f, element)
		}
		for k := range v.structs {
			v.structs[k].EachField(visit)
		}
	}
	for _, t := range s.Unknown {
		visit(nil, t.Payload)
	}
}

package query

// Names returns the names of the kind's fields, in order.
func (k *Kind) Names() []string {
	out := make([]string, len(k.Fields))
	for i, f := range k.Fields {
		out[i] = f.Name
	}
	return out
}

package explain

import "kafsck/verdict/narrate"

// Meanings shows the meanings of one code, each below the place where it is used.
func Meanings(terms []Term) (b narrate.Blocks) {
	for _, t := range terms {
		b.Gap()
		b.Text(0, "%s (%s)", t.Code, t.Group)
		b.Text(2, "%s", t.Meaning)
	}
	return b
}

// List shows all codes, group by group.
func List() (b narrate.Blocks) {
	for _, g := range groups {
		b.Gap()
		b.Text(0, "%s:", g.name)
		for _, e := range g.entries {
			b.Text(2, "%s: %s", e.code, e.meaning)
		}
	}
	return b
}

package page

import (
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/verdict"
)

// WayBack returns the wording for the records of a verdict that Kafka has removed and that can still be saved.
func WayBack(p *Paths, v *verdict.Case) narrate.WayBack {
	return narrate.WayBack{Remains: &v.Remains, Command: p.Again, OutDir: p.OutDir, All: ShowsAll(p)}
}

package tui

import (
	"context"
	"strings"
	"testing"

	"kafsck/incident"
	"kafsck/tui/internal/ui"
)

// Headline opens the browser on dir and returns its headline and the partition under the cursor.
func Headline(t *testing.T, dir string) (headline, selected string) {
	s := newSim(t, 200, 50, func(ctx context.Context) (*Source, error) {
		src, err := openDir(dir)(ctx)
		if err == nil {
			src.Incident = src.Incident.With(func(o *incident.Options) { o.Transactions = true })
		}
		return src, err
	}).settle()
	_, headline = s.app.session.Headline()
	s.sees(strings.Fields(headline)[0])
	if row := s.app.stack[0].screen.(ui.Partitioned).Partition(); row >= 0 {
		selected = s.app.session.Refs[row].Name
	}
	return headline, selected
}

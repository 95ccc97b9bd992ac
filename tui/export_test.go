package tui

import (
	"context"
	"strings"
	"testing"

	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/tui/internal/state"
	"kafsck/tui/internal/ui"
)

// opened returns the browser as the verb opens it, once everything is analysed.
func opened(t *testing.T, w, h int, dirs ...string) *sim {
	return newSim(t, w, h, func(ctx context.Context) (*Source, error) {
		src, err := openDir(dirs...)(ctx)
		if err == nil {
			src.Quick, src.Incident = true, src.Incident.With(func(o *incident.Options) { o.Transactions = true })
		}
		return src, err
	}).settle()
}

// Advice returns the first step that the browser advises, and the brokers that it keeps stopped.
func Advice(t *testing.T, dirs ...string) (step state.Step, stopped []string) {
	s := opened(t, 80, 24, dirs...)
	if keep := s.app.session.KeepStopped(); len(keep) > 0 {
		s.sees("Keep " + narrate.Brokers(keep) + " stopped")
		for _, b := range keep {
			stopped = append(stopped, b.Name)
		}
	}
	return s.app.session.FirstStep(), stopped
}

// Headline opens the browser on dir and returns its headline and the partition under the cursor.
func Headline(t *testing.T, dir string) (headline, selected string) {
	s := opened(t, 200, 50, dir)
	_, headline = s.app.session.Headline()
	s.sees(strings.Fields(headline)[0])
	if row := s.app.stack[0].screen.(ui.Partitioned).Partition(); row >= 0 {
		selected = s.app.session.Refs[row].Name
	}
	return headline, selected
}

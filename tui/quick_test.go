package tui

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"kafsck/incident"
	"kafsck/internal/fixture"
	"kafsck/tui/state"
	"kafsck/verdict/narrate"
)

// The quick verdict comes first and states its scope. The verification then finds damage in the
// bytes that the quick reading left out.
func TestQuickVerdictIsVerified(t *testing.T) {
	dir := fixture.Unpack(t, "epoch-history/stage-c")
	open := func() *sim {
		s := newSim(t, 80, 24, func(ctx context.Context) (*state.Source, error) {
			src, err := openDir(dir)(ctx)
			if err == nil {
				src.Quick, src.Incident = true, src.Incident.With(func(o *incident.Options) { o.QuickProbeBytes = 1 })
			}
			return src, err
		})
		return s.runUntil(func() bool { return s.app.session.Complete })
	}
	log := open().app.session.Cached(0).Copies[0].Log
	if len(log.Unread) == 0 {
		t.Fatal("the quick reading left nothing out")
	}
	unread := log.Unread[0]
	file := filepath.Join(dir, log.Segments[unread.Segment].Log.Path)
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	data[unread.Position+unread.Length/2] ^= 1
	if err := os.WriteFile(file, data, 0o644); err != nil {
		t.Fatal(err)
	}

	s := open().sees("QUICK OK", "It has not read")
	session := s.app.session
	if quick := session.Summaries[0]; quick.Unread == 0 || quick.Worst >= narrate.LevelDamage {
		t.Fatalf("the quick reading gives %+v", quick)
	}
	s.settle()
	if full := session.Summaries[0]; full.Unread > 0 || full.Worst < narrate.LevelDamage || len(session.ScopeNote()) > 0 || state.UnreadBytes(session.Cached(0)) > 0 {
		t.Errorf("the verification gives %+v\n%s", full, s.view())
	}
	s.keys("F").sees("batch-crc-mismatch")
}

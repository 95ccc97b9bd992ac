package ownlog

import (
	"cmp"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/internal/words"
	"kafsck/logdir"
)

func TestEachRecordedSegmentIsRecognisedByItsContent(t *testing.T) {
	recognised := map[string]bool{}
	for _, name := range []string{"internal-topics", "tiered", "everyday", "schemas", "once-compacted/single"} {
		c, err := logdir.Discover([]string{fixture.Unpack(t, name)}, logdir.Options{})
		if err != nil {
			t.Fatalf("%s: %v, want no error", name, err)
		}
		t.Cleanup(func() { c.Close() })
		for _, dir := range c.LogDirs() {
			for _, p := range append(dir.Partitions, cmp.Or(dir.Metadata, new(logdir.Partition))) {
				requireOwnTopic(t, p, recognised)
			}
		}
	}
	if want := len(topics) + 2; len(recognised) != want {
		t.Errorf("got the answers %v, want %d: each topic, the metadata and none", recognised, want)
	}
}

func requireOwnTopic(t *testing.T, p *logdir.Partition, recognised map[string]bool) {
	const mayHaveOnlyMarkers = 500 // bytes
	want := words.When(strings.HasPrefix(p.Topic, "__"), p.Topic)
	for _, s := range p.Segments {
		if s.Log == nil {
			continue
		}
		got := TopicOf(s.Log)
		recognised[got] = true
		if got != want && (got != "" || s.Log.Size > mayHaveOnlyMarkers) {
			t.Errorf("%s: got %q, want %q", s.Log.Path, got, want)
		}
	}
}

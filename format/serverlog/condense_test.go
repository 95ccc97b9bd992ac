package serverlog_test

import (
	"bytes"
	"path"
	"reflect"
	"testing"

	"kafsck/format/serverlog"
	"kafsck/internal/fixture"
)

func TestCondensedLogHasTheSameEvents(t *testing.T) {
	withoutLines := func(events []serverlog.Event) []serverlog.Event {
		for i := range events {
			events[i].Line = 0
		}
		return events
	}
	var before, after int
	for name, file := range fixture.Tree(t, "server-logs") {
		if path.Ext(name) != ".log" {
			continue
		}
		opt := serverlog.Options{Broker: -1}
		whole, text, err := serverlog.Condense(t.Context(), name, bytes.NewReader(file.Data), opt)
		if err != nil {
			t.Fatal(err)
		}
		short, _ := serverlog.Read(t.Context(), name, bytes.NewReader(text), opt)
		if !reflect.DeepEqual(withoutLines(whole.Events), withoutLines(short.Events)) || serverlog.LastRun(whole).Up != serverlog.LastRun(short).Up {
			t.Errorf("%s reads differently once it is condensed", name)
		}
		before += len(file.Data)
		after += len(text)
	}
	if after == 0 || after >= before {
		t.Errorf("%d of %d bytes are left", after, before)
	}
}

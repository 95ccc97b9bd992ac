package exportrun

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"testing"

	"kafsck/incident/activity"
	"kafsck/internal/exit"
	"kafsck/report/page"
	"kafsck/verdict/nodes"
)

// A shorter or missing file in a copy is not the cleaner's work, so trying again would not help there.
func TestOnlyRunningBrokersExplainAChangedFile(t *testing.T) {
	locked := nodes.Table{{Value: activity.Value{State: activity.Running, Source: activity.Lock}}}
	for _, c := range []struct {
		cause     error
		nodes     nodes.Table
		explained bool
	}{
		{io.EOF, locked, true},
		{fs.ErrNotExist, locked, true},
		{fs.ErrPermission, locked, false},
		{io.EOF, nil, false},
	} {
		x := &Exporter{Source: Source{Paths: &page.Paths{Nodes: c.nodes}}}
		err := x.explainChangedFile(fmt.Errorf("state-0/00000000000000000076.log: %w", c.cause))
		failure, explained := errors.AsType[*exit.Failure](err)
		if !errors.Is(err, c.cause) || explained != c.explained || explained && len(failure.Steps) == 0 {
			t.Errorf("%v with running brokers %v: got %v", c.cause, c.nodes, err)
		}
	}
}

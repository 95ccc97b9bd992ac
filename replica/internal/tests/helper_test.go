// Package tests has the external tests of the packages in replica/internal, so that Go links one binary for them all.
package tests

import (
	"slices"
	"testing"

	"kafsck/internal/files/rofs"
	"kafsck/internal/testing/logtest"
	"kafsck/logdir"
)

func partition(t *testing.T, spec string) *logdir.Partition {
	t.Helper()
	c, err := logdir.DiscoverFS(rofs.FromFS(logtest.FS(t, "broker 1\n"+spec)), "case", logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return slices.Collect(c.AllPartitions())[0]
}

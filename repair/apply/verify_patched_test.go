package apply

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/format/restorecall"
	"kafsck/incident"
	"kafsck/incident/fakecluster"
	"kafsck/internal/fixture"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/repair"
	"kafsck/repair/plan"
)

// patchedCase returns the plan that gives a cleanly stopped broker a missing segment back, and the batches of its leader.
func patchedCase(t *testing.T) (dir string, p *plan.Plan, batches []byte, files rofs.Sections) {
	const recording = "one-broker/later"
	dir = fixture.Unpack(t, recording)
	leader := fakecluster.NewLeader(t, 1, fixture.Unpack(t, recording))
	removeGlob(t, dir, "payments-0", "*108.log")
	removeGlob(t, dir, "payments-0", "*108.txnindex")
	c, err := logdir.Discover([]string{dir}, logdir.Options{})
	must(t, err)
	defer c.Close()
	inc := incident.Open(c, incident.Options{Files: true, Tell: true, Compare: true, Transactions: true})
	inc.Clusters[0].Survey = leader.Survey(3)
	files = rofs.Sections{}
	fetch := func(_ context.Context, file string, q restorecall.BatchQuestion) restorecall.Ending {
		var answer, out bytes.Buffer
		must(t, leader.Answer(&answer, &q))
		ending, err := restorecall.ReadBatches(&answer, &out, q.MaxBytes)
		must(t, err)
		batches = out.Bytes()
		files[file] = io.NewSectionReader(bytes.NewReader(batches), 0, int64(len(batches)))
		return ending
	}
	p, err = repair.Build(t.Context(), inc, repair.BuildOptions{Leaders: &repair.Leaders{Fetch: fetch, Files: files}})
	must(t, err)
	return dir, p, batches, files
}

func TestPatchFromLeaderIsVerifiedByItsResult(t *testing.T) {
	t.Parallel()
	withoutRebuilds := func(p *plan.Plan) { p.Actions[0].Edits = p.Actions[0].Edits[:1] }
	for _, c := range []struct {
		rule   string
		change func(dir string, p *plan.Plan, batches []byte, opt *Options)
		want   string
	}{
		{"as planned", func(string, *plan.Plan, []byte, *Options) {}, ""},
		{"a batch has changed since", func(_ string, p *plan.Plan, batches []byte, _ *Options) {
			withoutRebuilds(p)
			batches[len(batches)/2] ^= 4
		}, "the result does not match the plan"},
		{"the .txnindex is not rebuilt", func(_ string, p *plan.Plan, _ []byte, _ *Options) { withoutRebuilds(p) }, "txnindex"},
		{"a kept index has changed since", func(dir string, _ *plan.Plan, _ []byte, _ *Options) {
			must(t, os.WriteFile(filepath.Join(dir, "payments-0", "00000000000000000108.index"), []byte{0, 0, 0, 9, 0, 0, 0, 9}, 0o644))
		}, "108.index"},
		{"a stored plan lacks the batches", func(_ string, _ *plan.Plan, _ []byte, opt *Options) { opt.Fetched = nil }, "were not stored"},
	} {
		dir, p, batches, files := patchedCase(t)
		opt := Options{InPlace: true, Fetched: files, sys: quick{}}
		c.change(dir, p, batches, &opt)
		_, err := Run(t.Context(), p, opt)
		_, statErr := os.Stat(filepath.Join(dir, "payments-0", "00000000000000000108.log"))
		isRefused := err != nil && strings.Contains(err.Error(), c.want) && errors.Is(statErr, os.ErrNotExist)
		if isApplied := err == nil && statErr == nil; (c.want == "" && !isApplied) || (c.want != "" && !isRefused) {
			t.Errorf("%s: got %v and %v", c.rule, err, statErr)
		}
	}
}

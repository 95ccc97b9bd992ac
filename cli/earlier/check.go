package earlier

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/internal/exit"
	"kafsck/verdict"
	"kafsck/verdict/closing"
)

// Check runs the closing check on the evidence that Paths has returned, and puts its result into x. The losses of that
// evidence count as known afterwards. Unless the check has passed, that holds only for those of which no copy is left.
func (e *Evidence) Check(ctx context.Context, before [][]string, x *verdict.Closing) error {
	if err := e.compare(ctx, before, x); err != nil {
		return err
	}
	e.App.ComplainAll(x.Check.Errors)
	if len(e.Losses()) == 0 {
		return nil
	}
	return e.Options.Known.ReadEvidence(bytes.NewReader(e.Losses()), x.Check.Fails() || x.Check.Incomplete())
}

// compare judges each earlier evidence in the light of those before it, and compares it with the inputs.
func (e *Evidence) compare(ctx context.Context, before [][]string, x *verdict.Closing) (err error) {
	x.Permanent.Known = e.Options.Known
	known := e.Options.Known.Past()
	var earlier []*incident.Incident
	for _, paths := range before {
		inc, err := e.Open(ctx, paths, known)
		if err != nil {
			return err
		}
		earlier = append(earlier, inc)
	}
	e.first = earlier[0]
	e.losses = &lossLog{gone: &x.Permanent, version: e.App.Version}
	accepts := func(_ int, old *model.Partition, _ *closing.Gap) bool { return e.Request.Accepts(old.Topic) }
	if e.Request.Folder != nil {
		accepts = e.Request.Folder.Accepts
	}
	keepsSome := false // some topic has a loss that was not given up
	var exposure verdict.Exposure
	x.Check = closing.Check(ctx, earlier, e.Newest, closing.Options{
		Receipts:    e.Options.Known,
		Accepts:     accepts,
		Exported:    e.Exported,
		AnswerOn:    func(p *model.Partition) model.Answer { return model.AnswerOn(&e.Options, p) },
		IsNewerThan: e.Request.Folder.IsNewerThan,
		Memo:        e.Request.Folder.Memo(),
		Version:     e.App.Version,
		Skips:       verdict.IsInternal,
		Judged: func(p *model.Partition) {
			e.losses.add(p)
			x.Earlier.Add(p)
			exposure.Add(p)
			if !verdict.IsInternal(p.Topic) && !e.Request.Accepts(p.Topic) {
				keepsSome = keepsSome || slices.ContainsFunc(p.Losses, func(l model.Loss) bool { return l.Counts() })
			}
		},
		Finished: func() {
			x.Exposures = append(x.Exposures, exposure)
			exposure = verdict.Exposure{}
			if e.Compared != nil {
				e.Compared()
			}
			if lines := e.losses.finish(); lines != nil {
				err = cmp.Or(err, known.ReadEvidence(bytes.NewReader(lines), true))
			}
		},
	})
	if x.Closed { // an earlier release has closed incidents without that export, and with those keys
		x.Check.Revived = nil
		x.Check.Unsaved = nil
		x.Check.Uncollected = nil
	}
	e.Newest.SetRevived(x.Check.Revived)
	x.Permanent.Onset = x.Check.Onset
	x.Permanent.Skipping = x.Check.Skipping
	// The steps check the applications even then, but an operator who gives up every loss and closes at once does without.
	if e.Request.Close && x.Check.Fates[closing.Accepted] > 0 && !keepsSome {
		x.Exposures = nil
	}
	if ctx.Err() != nil {
		return exit.ErrInterrupted
	}
	return err
}

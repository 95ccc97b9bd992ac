package cli

import (
	"context"
	"path/filepath"
	"strings"

	"kafsck/cli/console"
	"kafsck/cli/dump"
	"kafsck/cli/exportrun"
	"kafsck/cli/input"
	"kafsck/tui/state"
)

// export runs kafsck export for the records that the user chose in the browser, and returns
// what that prints.
func (b browse) export(ctx context.Context, a *console.App, name string, chosen state.Selection) (string, error) {
	o := &exportrun.Options{Input: b.req.Input, Out: name, Selectors: dump.Selectors{Lost: chosen.Lost}}
	if strings.EqualFold(filepath.Ext(name), ".csv") {
		o.Format = exportrun.FormatCSV // the browser has no --format
	}
	if chosen.Topic != "" {
		o.Input.Topics = input.Patterns{chosen.Topic}
	}
	if len(chosen.Partitions) > 0 {
		o.Input.Topics, o.Input.Partitions = nil, chosen.Partitions
	}
	if len(chosen.Ranges) > 0 {
		o.Picked = exportrun.Picks{}
		for _, r := range chosen.Ranges {
			o.Picked[r.Partition] = append(o.Picked[r.Partition], exportrun.Pick{Log: r.Log, From: r.From, To: r.To})
		}
		o.Picked.Sort()
	}
	if b.schemas.registry != nil {
		o.Decode, o.Schemas = true, b.schemas.named
	}
	if err := o.Check(); err != nil {
		return "", err
	}
	var printed strings.Builder
	run := &console.App{Stdout: &printed, Stderr: &printed, RawOut: &printed, RawErr: &printed, Opener: a.Opener, Version: a.Version}
	t := &exportrun.Target{App: run, Format: o.Format}
	defer t.Discard()
	if err := t.Open(name, b.req.Paths); err != nil {
		return "", err
	}
	c, err := b.discover()
	if err != nil {
		return "", err
	}
	o.Decode = o.Decode || decodesByDefault(o, c)
	// --leader may name partitions that this export leaves out, which the verb would refuse.
	opt := b.judge
	opt.Leaders, opt.Quick = map[string]int32{}, chosen.Quick
	for p := range c.AllPartitions() {
		if id, named := b.judge.Leaders[p.Name()]; named && o.Input.Selects(p.Topic, p.Partition) {
			opt.Leaders[p.Name()] = id
		}
	}
	if err = exportCase(ctx, run, b.req, c, o, opt, t); err != nil && ctx.Err() != nil {
		err = ctx.Err()
	}
	return printed.String(), err
}

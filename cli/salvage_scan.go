package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/cli/repairrun"
	"kafsck/cli/request"
	"kafsck/cli/statement"
	"kafsck/format/archive"
	"kafsck/internal/exit"
	"kafsck/internal/visible"
	"kafsck/logdir"
	"kafsck/repair/apply"
	"kafsck/repair/carve"
	"kafsck/report"
	"kafsck/report/page"
	"kafsck/report/repairs"
	"kafsck/segment"
	"kafsck/verdict/planverdict"
)

// runSalvageScan looks for batches in a file.
func runSalvageScan(ctx context.Context, a *console.App, r *request.Request, o *salvageOptions) error {
	switch {
	case o.prefer != "" || r.Stated.Last(statement.Leader) != "":
		return exit.Usagef("--prefer and --leader cannot be used with --scan, where the PATHs only identify which partition a batch belongs to")
	case r.Input.Manifest != "":
		return exit.Usagef("--manifest cannot be used with --scan; the plan of a scan records the file's SHA-256 itself")
	}
	file, err := input.OpenImage(o.scan)
	if err != nil {
		return err
	}
	defer file.Close()
	if file.Device && o.out+o.plan != "" {
		return exit.Refusedf("%s is a device. Copy it to a file first (with dd, or ddrescue if it has bad sectors), and scan that file; nothing was written", o.scan)
	}
	var keepOut []string
	for _, p := range append([]string{file.Dir}, r.Paths...) {
		if host, err := archive.RealPath(p); p != "" && err == nil {
			keepOut = append(keepOut, host)
		}
	}
	plan, err := o.beginOutput(ctx, a, keepOut)
	if err != nil {
		return err
	}
	defer plan.Close()
	opt := carve.CarveOptions{File: o.scan, Size: file.Size, Within: file.Within, WithinID: file.TopicID, Hash: o.out+o.plan != "", Hole: file.Hole, Match: r.Input.Selects}
	if len(r.Paths) > 0 {
		c, err := input.Discover(a, r.Paths, r.Input.Brokers)
		if err != nil {
			return err
		}
		defer c.Close()
		opt.Known = c
	}
	var j *report.JSON
	if a.JSON {
		j = a.JSONWriter("salvage")
		opt.Each = func(x *segment.Carved) { j.Carved(o.scan, x) }
		if opt.Known != nil {
			j.Notes(opt.Known.Notes)
			j.Errors(opt.Known.Errors)
		}
	}
	bar := a.NewScanProgress(file.Size)
	opt.Progress = bar.Add
	found, err := carve.Carve(ctx, file, opt)
	bar.Finish()
	if ctx.Err() != nil {
		return exit.ErrInterrupted
	}
	if err != nil {
		return &exit.Failure{Bits: exit.Incomplete, Err: err}
	}
	a.Fail(planverdict.CarvingStatus(found))
	if opt.Known != nil && !a.JSON {
		a.ComplainAll(opt.Known.Errors)
	}
	t := &repairs.Carving{Carving: found, PlanFile: o.plan, Typed: r.Paths, WithOut: scanAgain(r, o)}
	t.Join = func(partition string, dirs []string) string {
		return r.On(slices.Concat(r.Paths, dirs)...).Command("salvage", "--partition", partition, "--out", "joined")
	}
	if why := file.Changed(o.scan); why != "" {
		found.KnownErrors = append(found.KnownErrors, logdir.PathError{Path: o.scan, Err: errors.New(why)})
		a.Fail(exit.Incomplete)
	}
	if opt.Hash && len(found.Logs) > 0 {
		if err := writeCarved(ctx, a, r, t, plan, o, keepOut); err != nil {
			return err
		}
		if t.NotWritten == "" {
			ctx = a.Committed(ctx)
		}
	} else {
		t.PlanFile = ""
	}
	switch {
	case a.JSON:
		j.Carving(found)
		if t.Plan != nil {
			j.CarvedPlan(t.Plan, t.Done)
		}
		j.Errors(found.KnownErrors)
		scope := page.Scope{Partitions: len(found.Logs), Batches: found.Batches, Bytes: found.Size, BytesVerified: carvedBytes(found), Errors: len(found.Unread) + len(found.KnownErrors)}
		j.Summary(&scope, a.Bits, false)
		return finishError(ctx, j.Err())
	case a.Quiet:
		return nil
	}
	a.ComplainAll(found.KnownErrors)
	return finishError(ctx, t.Print(a.Stdout))
}

// writeCarved plans the logs, and writes the plan or carries it out.
func writeCarved(ctx context.Context, a *console.App, r *request.Request, t *repairs.Carving, file *repairrun.PlanFile, o *salvageOptions, keepOut []string) error {
	if t.Stats.Unread > 0 || t.SHA256 == "" {
		t.NotWritten = fmt.Sprintf("%d bytes of %s could not be read, and a plan needs the SHA-256 of the entire file. Copy it with GNU ddrescue, which fills unreadable bytes with zeros, and scan the copy.", t.Stats.Unread, o.scan)
		t.PlanFile = ""
		return nil
	}
	plan, err := t.Carving.Plan(carve.CarvePlanOptions{Kafsck: version(), Kafka: r.KafkaOrLatest(), Now: time.Now()})
	if err != nil {
		return &exit.Failure{Bits: exit.Incomplete, Err: err}
	}
	t.Plan = plan
	if file != nil {
		return file.Write(plan)
	}
	t.Done, err = applyPlan(ctx, a, plan, apply.Options{Out: o.out, Link: o.link, Resume: o.resume, KeepOut: keepOut})
	return err
}

func carvedBytes(t *carve.Carving) int64 {
	var n int64
	for i := range t.Logs {
		n += t.Logs[i].Bytes
	}
	return n
}

// scanAgain returns the command that writes what the scan found, with those flags of this run that affect it.
func scanAgain(r *request.Request, o *salvageOptions) string {
	words := append([]string{"kafsck", "salvage", "--scan", o.scan}, r.InForce().Words()...)
	for _, p := range r.Paths {
		words = append(words, input.NotFlag(p))
	}
	return visible.Command(append(words, "--out", "carved")...)
}

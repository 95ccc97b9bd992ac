package prestart

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"kafsck/diff"
	"kafsck/format/bundle"
	"kafsck/incident"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/keptend"
)

// fork is where a log has truncated a kept end.
type fork struct {
	offset, end   int64
	afterTakeover bool
	// isClean is set if the metadata show, or once showed, that no leader since lacked committed records.
	isClean bool
	// minISR is the min.insync.replicas in the node's server.properties, or 0.
	minISR int
}

// grading has one of its fields set, or neither for a log that could not be judged.
type grading struct {
	lost     *bundle.LostRange
	harmless *bundle.Grade
}

// grader grades what the logs have truncated of a file, by partition.
type grader func(ctx context.Context, c *logdir.Case, f *logdir.PrestartFile, forks map[string]fork) map[string]grading

// gradeTruncations is the grader that uses the verdict's search for losses.
func gradeTruncations(ctx context.Context, c *logdir.Case, f *logdir.PrestartFile, forks map[string]fork) map[string]grading {
	// With the node as their leader, the losses are what its own logs lack.
	opt := incident.Options{Leaders: map[string]int32{}, Compare: true, Quick: true, QuickIgnoresOpenTransactions: true}
	for partition, at := range forks {
		opt.MinISR = at.minISR
		opt.Leaders[partition] = c.Brokers[0].ID
	}
	opt.Match = func(topic string, partition int32) bool {
		_, isTruncated := forks[fmt.Sprint(topic, "-", partition)]
		return isTruncated
	}
	isInFile := func(c model.CopyRef) bool {
		return c.State == replica.Prestart && strings.HasPrefix(c.File, f.Path+"/")
	}
	graded := map[string]grading{}
	for p := range incident.Open(c, opt).Partitions(ctx) {
		own := p.Ruling.LeaderCopy
		isJudged := own != nil && p.Ruling.Judged && len(p.Errors)+len(p.Undetermined) == 0
		// The search ignores the logs of a deleted topic, and offsets that retention has passed meanwhile.
		isSearched := isJudged && !p.Metadata.Foreign && p.StartOf(own) <= forks[p.Name].offset
		kept, hasFile := lists.Find(p.Copies, func(c *model.Copy) bool { return c.Readable() && isInFile(c.Ref()) })
		if !isSearched || !hasFile || ctx.Err() != nil {
			continue
		}
		losses := lists.Filter(p.Losses, func(l model.Loss) bool { return slices.ContainsFunc(l.Copies, isInFile) })
		if gone := lostRange(forks[p.Name], losses); gone != nil {
			graded[p.Name] = grading{lost: gone}
		} else if resent, err := foundAgain(own, kept, forks[p.Name]); err == nil {
			graded[p.Name] = grading{harmless: harmlessGrade(forks[p.Name], losses, resent)}
		}
	}
	return graded
}

// lostRange returns nil if none of the records may have been committed or were acknowledged.
func lostRange(f fork, losses []model.Loss) (gone *bundle.LostRange) {
	for _, l := range losses {
		if !l.Counts() && !f.afterTakeover {
			continue
		}
		if gone == nil {
			gone = &bundle.LostRange{From: *l.From, Doubted: true}
		}
		gone.Doubted = gone.Doubted && !l.Counts()
		gone.To = max(gone.To, *l.To)
		gone.Committed = gone.Committed || l.Committed == commitment.Yes
	}
	return gone
}

// foundAgain returns the truncated offsets whose records the log has in other batches.
func foundAgain(own, kept *model.Copy, f fork) ([]replica.Span, error) {
	gone, err := diff.Missing(own.Content(), kept.Content(), f.offset, false)
	if err != nil {
		return nil, err
	}
	if gone, _, err = diff.MatchRetries(own.Content(), kept.Content(), gone); err != nil {
		return nil, err
	}
	// The batches of a tiered log's remote part were not compared.
	return spans.Gaps(diff.SpansOf(gone), max(f.offset, own.Log.LogStartOffset), f.end), nil
}

// harmlessGrade takes losses that were never committed. The search is silent on the records that compaction may have
// removed, so the result is nil if there are any, unless the elections were clean.
func harmlessGrade(f fork, losses []model.Loss, resent []replica.Span) *bundle.Grade {
	g := &bundle.Grade{From: f.offset}
	for _, s := range resent {
		g.Resent = append(g.Resent, bundle.GradedRange{From: s.From, To: s.To})
	}
	var graded []replica.Span
	for _, l := range losses {
		proof, _ := lists.Find(l.Evidence, func(e commitment.Evidence) bool { return e.Says == commitment.No })
		g.NeverCommitted = append(g.NeverCommitted, bundle.GradedRange{From: *l.From, To: *l.To, Claim: proof.Claim, Source: proof.Source})
		graded = append(graded, replica.Span{From: *l.From, To: *l.To})
	}
	unexplained := spans.Without(spans.Gaps(resent, f.offset, f.end), graded)
	if len(unexplained) > 0 && !f.isClean {
		return nil
	}
	for _, s := range unexplained {
		g.NeverCommitted = append(g.NeverCommitted, keptend.AfterCleanElections(s.From, s.To))
	}
	return g
}

package reader

import (
	"context"
	"fmt"
	"math"
	"slices"

	"kafsck/diff"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/logdir"
	"kafsck/replica"
)

// matchRenamedLogs gives the logs without a partition's name the acknowledgements that their records match.
func matchRenamedLogs(inc *model.Inputs, ctx context.Context) {
	acks := inc.Options.Acks
	partitions := acks.Partitions()
	var renamed lists.Groups[string, *logdir.Partition]
	for p := range inc.Case.AllPartitions() {
		if (p.Assumed || p.Partition < 0) && !slices.Contains(partitions, p.Name()) {
			renamed.Add(p.Name(), p)
		}
	}
	for name, dirs := range renamed.All {
		var matches []string
		var end int64
		for _, log := range ownLogs(inc, ctx, dirs) {
			matches = lists.AppendNew(matches, bestMatches(acks, partitions, log)...)
			end = max(end, log.LogEndOffset)
		}
		text := fmt.Sprintf("the records of %s match no single partition in %s, so no acknowledgement is used for them", name, acks.Name)
		if len(matches) == 1 {
			text = fmt.Sprintf("the records of %s match the acknowledgements of %s", name, matches[0])
			if slices.ContainsFunc(dirs, func(p *logdir.Partition) bool { return p.EpochsFile != nil }) {
				end = math.MaxInt64
			} else if len(acks.Of(matches[0], end, math.MaxInt64)) > 0 {
				text += fmt.Sprintf("; those from offset %d on are not used, because %s", end, model.MayBeUncopied)
			}
			acks.Alias(matches[0], name, end)
		} else {
			acks.Complete = false // it would say that none of these records was acknowledged
		}
		inc.Notes = append(inc.Notes, logdir.Note{Kind: logdir.NoteAcks, Paths: []string{acks.Name}, Text: text})
	}
}

// ownLogs reads the current log of each directory. Failed reads are reported when the partition is judged.
func ownLogs(inc *model.Inputs, ctx context.Context, dirs []*logdir.Partition) (logs []*replica.Log) {
	for _, dir := range dirs {
		sources, _ := replica.View(dir)
		for _, source := range lists.Without(sources, func(s replica.Source) bool { return s.State.IsSetAside() }) {
			log, _, err := ReadLog(inc, ctx, source, nil)
			if err == nil {
				logs = append(logs, log)
			}
		}
	}
	return logs
}

// bestMatches returns the partitions whose acknowledgements fit the first records of a log best. A producer that writes
// to several partitions can give them the same timestamp at some offsets, so most of those records must match.
func bestMatches(acks *commitment.AckLog, partitions []string, log *replica.Log) (best []string) {
	highest := 0
	for _, partition := range partitions {
		same, different := countMatches(acks, partition, log)
		switch {
		case same <= different || same < highest:
		case same == highest:
			best = append(best, partition)
		default:
			highest = same
			best = []string{partition}
		}
	}
	return best
}

// countMatches compares the first records of a log that have an acknowledgement at their offsets.
func countMatches(acks *commitment.AckLog, partition string, log *replica.Log) (same, different int) {
	var offsets []replica.Span
	for _, a := range acks.Of(partition, log.LogStartOffset, log.LogEndOffset) {
		if len(offsets) == 0 || a.Offset >= lists.Last(offsets).To {
			offsets = spans.Append(offsets, replica.Span{From: a.Offset, To: a.Offset + 1})
		}
	}
	for r, err := range diff.Records(diff.LogContent{Log: log}, offsets) {
		if err != nil || same+different == sampleSize {
			break
		}
		if slices.ContainsFunc(acks.Of(partition, r.Offset, r.Offset+1), func(a commitment.Ack) bool { return a.IsOf(r.Value, r.Timestamp, log.Comparable) }) {
			same++
		} else {
			different++
		}
	}
	return same, different
}

package verdict

import (
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// QuickScope says what a quick run did not read. It is the zero value for a full run.
type QuickScope struct {
	// Used is true with --quick, and for bundles that were collected with it, even if the logs were
	// so small that nothing was skipped.
	Used bool
	// SkippedBytes is the number of bytes that were not read. SkippedLogs is the number of logs
	// that they belong to.
	SkippedBytes int64
	SkippedLogs  int
	// SkippedMetadataBytes is the part of SkippedBytes that is in copies of the metadata log.
	SkippedMetadataBytes int64
	// ByEpochs is set if bundles had too little detail for some ranges, which were compared by leader epochs alone.
	ByEpochs bool
}

// QuickScopeOf returns the scope of an incident before any partition has been added. It counts
// what was skipped in copies of the metadata log.
func QuickScopeOf(inc *incident.Incident) QuickScope {
	q := QuickScope{Used: inc.Quick()}
	for _, dir := range inc.UnreadMetadata() {
		q.add(dir.Unread)
	}
	q.SkippedMetadataBytes = q.SkippedBytes
	return q
}

func (q *QuickScope) add(skipped []logdir.UnreadRange) {
	for _, u := range skipped {
		q.SkippedBytes = Sum(q.SkippedBytes, u.Length)
	}
	if len(skipped) > 0 {
		q.Used, q.SkippedLogs = true, q.SkippedLogs+1
	}
}

// Add counts what was skipped in the logs of a partition.
func (q *QuickScope) Add(p *model.Partition) {
	q.ByEpochs = q.ByEpochs || p.ByEpochs
	for _, c := range p.Copies {
		if c.Log != nil {
			q.add(c.Log.Unread)
		}
	}
}

// Word returns the status word of a result without problems. After a quick run it adds the prefix
// "QUICK", so that nobody mistakes the result for that of a full run.
func (q QuickScope) Word(allClear string) string { return words.If(q.Used, "QUICK ", "") + allClear }

// Limit returns a sentence that says that nothing is wrong. After a quick run it adds that this
// holds only for the parts that were read.
func (q QuickScope) Limit(allClear string) string {
	return words.If(q.Used, "in the parts that were read, ", "") + allClear
}

// Sentence states what was not read and what follows from that. It is "" for a full run.
func (q QuickScope) Sentence() string {
	switch {
	case !q.Used:
		return ""
	case q.SkippedLogs == 0 && q.ByEpochs:
		return "This was a quick run. It compared some ranges only by their leader epochs."
	case q.SkippedLogs == 0:
		return "This was a quick run. Nothing was skipped."
	}
	return "This was a quick run. It did not read " + words.Bytes(q.SkippedBytes) + " in " + words.Count(q.SkippedLogs, "log", "logs") +
		". Damage, missing records and hanging transactions in those parts would go unseen."
}

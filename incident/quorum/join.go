package quorum

import (
	"fmt"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"

	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
)

// joinCopies merges all copies of the metadata log into one history, including their .deleted files. The newest copy
// comes first, and wins where others contradict it.
func joinCopies(cl *model.Cluster) (out model.JoinedMetadata) {
	copies := slices.Concat(cl.MetadataCopies, cl.EarlierMetadata)
	slices.SortStableFunc(copies, func(a, b model.MetadataDir) int {
		return compareMetadata(b.Log, a.Log)
	})
	if len(copies) == 0 {
		return out
	}
	first := copies[0]
	alone := func() {
		out.Log = first.Log
		out.Copies = []model.JoinedCopy{{MetadataDir: first, Line: kraft.Line{From: first.Log.StartOffset, To: first.Log.EndOffset, ForkAt: -1, Against: -1, RaftEpoch: -1, Other: -1, Adds: first.Log.Batches}}}
	}
	if len(copies) == 1 && !hasDeletedFiles(first.Dir) {
		if first.Log.Batches > 0 || first.Log.EndOffset > 0 {
			alone()
		}
		return out
	}
	log, joined, failed, err := merge(copies, false)
	// An outlined copy equals a part of another copy, so a divergence of that copy may concern it too.
	diverged := slices.ContainsFunc(joined, func(c model.JoinedCopy) bool { return c.Line.ForkAt >= 0 })
	if (diverged || len(failed) > 0) && slices.ContainsFunc(copies, func(c model.MetadataDir) bool { return c.Outlined != nil }) {
		log, joined, failed, err = merge(copies, true)
	}
	out.Errors = failed
	if err != nil {
		// The newest copy has been read as a whole before.
		out.Errors = append(out.Errors, logdir.PathError{Path: first.Dir.Dir, Err: fmt.Errorf("combining the copies of the metadata log: %w", err)})
		alone()
		return out
	}
	if log.EndOffset >= 0 {
		out.Log, out.Copies = log, joined
	}
	return out
}

// merge replays copies as one log, and leaves out those that cannot be opened. It reads the outlined
// copies only if readOutlined is set, since they add no batch.
func merge(copies []model.MetadataDir, readOutlined bool) (log *kraft.Log, joined []model.JoinedCopy, failed []logdir.PathError, err error) {
	var open metadataFiles
	defer open.close()
	var inputs []kraft.Input
	var places []int // of each input in joined
	for _, c := range copies {
		if c.Outlined == nil || readOutlined {
			in, err := open.input(c.Dir, true)
			if err != nil {
				failed = append(failed, model.FailedRead(c.Dir.Dir, err))
				continue
			}
			inputs, places = append(inputs, in), append(places, len(joined))
		}
		line := kraft.Line{From: c.Log.StartOffset, To: c.Log.EndOffset, Agreed: true, ForkAt: -1, Against: -1, RaftEpoch: -1, Other: -1}
		joined = append(joined, model.JoinedCopy{MetadataDir: c, Line: line})
	}
	m, err := kraft.Merge(inputs)
	if err != nil {
		return nil, nil, failed, err
	}
	for i, line := range m.Copies {
		if line.Against >= 0 {
			line.Against = places[line.Against]
		}
		joined[places[i]].Line = line
	}
	return m.Log, joined, failed, nil
}

// JoinMetadata extends the cluster's metadata with what the other copies add: older records, and those that the newest
// copy lacks. Where copies contradict each other, the newest wins.
func JoinMetadata(inc *model.Inputs, cl *model.Cluster) {
	newest := newestCopy(cl)
	if newest == nil || !joinAddsAnything(cl, newest) {
		return
	}
	j := cl.Joined()
	inc.Errors, cl.JoinReported = append(inc.Errors, j.Errors...), true
	var reported []string
	for c := range lists.Pointers(j.Copies) {
		if c.Line.ForkAt >= 0 {
			inc.Notes = append(inc.Notes, logdir.Note{Kind: logdir.NoteMetadata, Paths: []string{c.Dir.Dir, newest.Dir.Dir}, Text: fmt.Sprintf(
				"the copies of the metadata log disagree: that of broker %s (%q) differs from %s on. Only the newest copy, from broker %s (%q), is used. See kafsck history",
				c.Broker.Name, c.Dir.Dir, clusterstate.Numbering{}.Position(c.Line.ForkAt), newest.Broker.Name, newest.Dir.Dir)})
			return
		}
		if c.Line.Adds > 0 || c.Line.Snapshots > 0 || c.Log == newest.Log {
			reported = append(reported, from(&c.MetadataDir))
		}
	}
	// A result that ends at another offset or in another raft epoch has displaced the newest copy.
	if l := j.Log; l == nil || l.EndOffset != newest.Log.EndOffset || l.RaftEpoch != newest.Log.RaftEpoch || l.Batches < newest.Log.Batches {
		return
	}
	cl.Metadata = j.Log
	if len(reported) > 1 {
		cl.MetadataFrom = fmt.Sprintf("the metadata log, combined from %d copies: %s", len(reported), strings.Join(reported, ", "))
	}
}

// from describes a copy by its node and its path.
func from(c *model.MetadataDir) string {
	return "broker " + c.Broker.Name + "'s metadata log (" + c.Dir.Dir + ")"
}

// newestCopy is the copy that Cluster.Metadata was taken from.
func newestCopy(cl *model.Cluster) *model.MetadataDir {
	for c := range lists.Pointers(cl.MetadataCopies) {
		if c.Log == cl.Metadata {
			return c
		}
	}
	return nil
}

// joinAddsAnything reports whether the other copies can add to the newest one or contradict it. Usually
// they cannot, which saves reading them again.
func joinAddsAnything(cl *model.Cluster, newest *model.MetadataDir) bool {
	l := newest.Log
	damaged := len(l.Damaged) > 0 || len(l.Gaps) > 0
	from := oldestMetadata(newest.Dir, false)
	for c := range lists.Pointers(cl.MetadataCopies) {
		other := c.Log != l
		if other && (damaged || diverges(l, c.Log)) || from > 0 && oldestMetadata(c.Dir, true) < from {
			return true
		}
	}
	return len(cl.EarlierMetadata) > 0
}

// readEarlierMetadata sets cl.EarlierMetadata, so that a later copy hides no election that an earlier one shows.
func readEarlierMetadata(inc *model.Inputs, cl *model.Cluster, work *model.Work) {
	if cl.Metadata == nil {
		return
	}
	from := int64(math.MaxInt64)
	for _, c := range cl.MetadataCopies {
		from = min(from, oldestMetadata(c.Dir, true))
	}
	for _, b := range cl.Earlier {
		for _, d := range b.Dirs {
			if d.Metadata == nil || oldestMetadata(d.Metadata, true) >= from {
				continue
			}
			log, err := readMetadataLog(d.Metadata, kraft.Input{}, work)
			if err != nil {
				inc.AddError(d.Metadata.Dir, err)
			} else if !diverges(cl.Metadata, log) {
				cl.EarlierMetadata = append(cl.EarlierMetadata, model.MetadataDir{Broker: cl.BrokerRefs[b.Later], Dir: d.Metadata, Log: log})
			}
		}
	}
}

// diverges reports whether a copy is not a prefix of the newest one. A raft leader never writes an offset
// twice, so copies agree if they have the same elections and the same epoch where the shorter one ends
// (KafkaRaftClient.validateOffsetAndEpoch).
func diverges(newest, l *kraft.Log) bool {
	switch {
	case l.EndOffset <= 0:
		return false
	case l.EndOffset > newest.EndOffset:
		return true
	}
	of := map[int32]*kraft.RaftLeader{}
	epoch := newest.RaftEpoch // the epoch at l's end is at most this one, if no earlier election is known
	elected := false
	for e := range lists.Pointers(newest.Leaders) {
		of[e.RaftEpoch] = e
		if e.Offset < l.EndOffset {
			epoch, elected = e.RaftEpoch, true
		}
	}
	for e := range lists.Pointers(l.Leaders) {
		if o := of[e.RaftEpoch]; o != nil && !sameElection(*o, *e) {
			return true
		}
	}
	if l.EndsWithUnledVoters() { // no election shows its last epoch
		return l.RaftEpoch <= epoch && elected || l.RaftEpoch > newest.RaftEpoch
	}
	if elected || l.EndOffset == newest.EndOffset {
		return l.RaftEpoch != epoch
	}
	return l.RaftEpoch > epoch
}

// oldestMetadata is the lowest offset in a copy's file names; old includes .deleted files.
func oldestMetadata(p *logdir.Partition, old bool) int64 {
	lowest := int64(math.MaxInt64)
	for _, s := range p.Segments {
		if s.Log != nil && (s.Suffix == logdir.NoSuffix || old && s.Suffix == logdir.Deleted) {
			lowest = min(lowest, s.BaseOffset)
		}
	}
	snapshots := p.Snapshots
	if old {
		snapshots = slices.Concat(p.Snapshots, p.DeletedSnapshots)
	}
	for _, f := range snapshots {
		end, _, _ := strings.Cut(path.Base(f.Name), "-")
		if offset, err := strconv.ParseInt(end, 10, 64); err == nil {
			lowest = min(lowest, offset)
		}
	}
	return lowest
}

// hasDeletedFiles reports whether the directory has files that Kafka renamed to .deleted.
func hasDeletedFiles(p *logdir.Partition) bool {
	return len(p.DeletedSnapshots) > 0 || slices.ContainsFunc(p.Segments, func(s *logdir.Segment) bool { return s.Log != nil && s.Suffix == logdir.Deleted })
}

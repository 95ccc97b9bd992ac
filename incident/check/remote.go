package check

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"kafsck/epoch"
	"kafsck/format/internaltopic"
	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/internal/wire"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// RemoteSegment is one entry in a list of the segments in tiered storage.
type RemoteSegment struct {
	ID       string
	From, To int64 // offsets [From, To)
	Epochs   []internaltopic.EpochStart
	Source   string // where the entry was found, for people
	// Bytes and MaxTimestampMs are 0 or less unless __remote_log_metadata has them.
	Bytes, MaxTimestampMs int64 `cbor:",omitempty"`
}

// Cache returns the epochs that have records in the segment.
func (r RemoteSegment) Cache() epoch.Cache {
	var entries []epoch.Entry
	for _, e := range withData(r.Epochs) {
		entries = append(entries, epoch.Entry{Epoch: e.Epoch, StartOffset: e.Start})
	}
	return epoch.Load(entries).TruncateFromEnd(r.To)
}

// RemoteEpochSources says which inputs supply the epochs of a partition's remote part. isCertain is set if the cluster
// metadata show that the topic is tiered.
func RemoteEpochSources(partition string, isCertain bool) string {
	return "Do not empty or delete leader-epoch-checkpoint. Add the log directory or bundle of a broker that has another replica of " + partition +
		", or those with __remote_log_metadata. Or download the newest remote segment with its leader epoch index, and give kafsck repair that index as --remote-segments " + partition + "=FILE." +
		words.When(!isCertain, " If the topic is not tiered, add __cluster_metadata-0 or ZooKeeper's data, which show that.")
}

// RemoteLineage finds remote segments whose epochs are not in the leader's history, so that the broker neither serves
// nor deletes them. epochs is the epoch cache of the log to compare with. end is that log's end offset, or -1 if it is
// not known to be the leader's. Segments below the first epoch are not reported, because retention is about to delete
// them.
//
// RemoteLogManager.isRemoteSegmentWithinLeaderEpochs (4.x), which filters both maps with
// buildFilteredLeaderEpochMap first.
func RemoteLineage(s Subject, where string, epochs epoch.Cache, end int64, list []RemoteSegment) []finding.Finding {
	lineage := make([]internaltopic.EpochStart, len(epochs))
	for i, e := range epochs {
		lineage[i] = internaltopic.EpochStart{Epoch: e.Epoch, Start: e.StartOffset}
	}
	lineage = withData(lineage)
	if len(lineage) == 0 {
		return nil
	}
	type strange struct {
		RemoteSegment
		why string
	}
	var out []strange
	for _, r := range list {
		if r.To <= lineage[0].Start && (len(r.Epochs) == 0 || lists.Last(r.Epochs).Epoch <= lineage[0].Epoch) {
			continue
		}
		if why := outside(r, lineage, end); why != "" {
			out = append(out, strange{r, why})
		}
	}
	if len(out) == 0 {
		return nil
	}
	at := s.At(where)
	at.From, at.To = out[0].From, out[0].To
	f := raisef(finding.RemoteSegmentNotInLineage, warning, at, "%s inconsistent with the leader epochs of this log", words.Count(len(out), "remote segment is", "remote segments are"))
	f.Count = len(out)
	for _, x := range lists.Head(out, maxExamples-1) {
		f.AddClaim("segment %s, %s, epochs %s (%s): %s", x.ID, span(x.From, x.To), starts(x.Epochs), x.Source, x.why)
	}
	f.AddClaim("%s: epochs %s", where, starts(lineage))
	return only(f)
}

// starts shows epochs with their start offsets.
func starts(list []internaltopic.EpochStart) string {
	if len(list) == 0 {
		return "(none)"
	}
	var out words.Phrases
	for i, e := range list {
		if i == 6 && len(list) > 7 {
			out.Addf("… %d more", len(list)-i)
			break
		}
		out.Addf("%d from %d", e.Epoch, e.Start)
	}
	return strings.Join(out, ", ")
}

// withData leaves out the epochs without records, after which the next epoch starts at the same offset
// (RemoteLogManager.buildFilteredLeaderEpochMap).
func withData(list []internaltopic.EpochStart) (out []internaltopic.EpochStart) {
	list = slices.Clone(list)
	lists.SortBy(list, func(a internaltopic.EpochStart) int32 { return a.Epoch })
	for i, e := range list {
		if i+1 < len(list) && list[i+1].Start == e.Start {
			continue
		}
		out = append(out, e)
	}
	return out
}

// outside says why a remote segment is not within a lineage, "" if it is.
func outside(r RemoteSegment, lineage []internaltopic.EpochStart, end int64) string {
	mine := withData(r.Epochs)
	if len(mine) == 0 {
		return "it has no leader epoch"
	}
	last := lists.Last(mine)
	switch {
	case last.Epoch < lineage[0].Epoch:
		return fmt.Sprintf("it overlaps the log, but its last epoch, %d, is older than the log's first epoch, %d", last.Epoch, lineage[0].Epoch)
	case last.Epoch > lists.Last(lineage).Epoch:
		return fmt.Sprintf("its last epoch, %d, is newer than the log's last epoch, %d", last.Epoch, lists.Last(lineage).Epoch)
	}
	of := map[int32]int{}
	for i, e := range lineage {
		of[e.Epoch] = i
	}
	first := true
	for i, e := range mine {
		if e.Epoch < lineage[0].Epoch {
			continue
		}
		k, ok := of[e.Epoch]
		if !ok {
			return fmt.Sprintf("the log has no epoch %d", e.Epoch)
		}
		if first && k > 0 && e.Start < lineage[k].Start {
			return fmt.Sprintf("it starts epoch %d at offset %d, but the log starts that epoch at %d", e.Epoch, e.Start, lineage[k].Start)
		}
		first = false
		switch {
		case i == len(mine)-1:
			if k+1 < len(lineage) && r.To > lineage[k+1].Start {
				return fmt.Sprintf("it has epoch %d up to offset %d, but the log starts epoch %d at %d", e.Epoch, r.To-1, lineage[k+1].Epoch, lineage[k+1].Start)
			}
		case k+1 >= len(lineage) || lineage[k+1] != mine[i+1]:
			return fmt.Sprintf("it follows epoch %d with epoch %d at offset %d, but the log does not", e.Epoch, mine[i+1].Epoch, mine[i+1].Start)
		}
	}
	if end >= 0 && r.To > end {
		return fmt.Sprintf("it reaches offset %d, but the log ends at %d", r.To-1, end)
	}
	return ""
}

// RemoteNotChecked reports that the remote segments of a partition were not checked.
func RemoteNotChecked(s Subject, where, why string) []finding.Finding {
	return only(raise(finding.RemoteSegmentsNotChecked, note, s.At(where), "the partition's segments in the remote tier were not checked, because no input lists them", says("%s", why)))
}

// CachedIndex is a file in remote-log-index-cache and what reading it found.
type CachedIndex struct {
	File string // shown path
	Why  string // "" if it is intact
}

// CachedName parses the name of a file in remote-log-index-cache. why describes what is wrong with the name. ok is
// false if Kafka does not use the file as an index.
//
//	200_Q2FzZXNSZW1vdGVTZWdtMQ.index     start offset, remote segment id, kind
//	….deleted, ….tmp                      on the way out, unfinished
//
// RemoteIndexCache.remoteOffsetIndexFileName and the like.
func CachedName(name string) (base int64, kind logdir.Kind, ok bool, why string) {
	ext := path.Ext(name)
	switch ext {
	case ".index":
		kind = logdir.KindIndex
	case ".timeindex":
		kind = logdir.KindTimeIndex
	case ".txnindex":
		kind = logdir.KindTxnIndex
	default:
		return 0, 0, false, ""
	}
	start, id, found := strings.Cut(strings.TrimSuffix(name, ext), "_")
	base, err := strconv.ParseInt(start, 10, 64)
	if !found || err != nil || base < 0 {
		return 0, kind, true, "its name does not begin with a start offset"
	}
	if _, err := wire.ParseUUID(id); err != nil {
		return base, kind, true, fmt.Sprintf("%q in its name is not a remote segment id", id)
	}
	return base, kind, true, ""
}

// RemoteIndexCache judges cached indexes of remote segments.
func RemoteIndexCache(d *logdir.LogDir, name string, list []CachedIndex) []finding.Finding {
	bad := lists.Without(list, func(x CachedIndex) bool { return x.Why == "" })
	if len(bad) == 0 {
		return nil
	}
	f := raise(finding.RemoteIndexCacheCorrupt, warning, onBroker(name, bad[0].File), words.Count(len(bad), "cached index of a remote segment is", "cached indexes of remote segments are")+" invalid")
	f.Count = len(bad)
	for _, x := range bad {
		f.Files = append(f.Files, x.File)
	}
	for _, x := range firstExamples(bad) {
		f.AddAbout(x.File, ": %s", x.Why)
	}
	return only(f)
}

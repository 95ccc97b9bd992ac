package history

import (
	"fmt"
	"path"
	"slices"

	"kafsck/batch"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/replica"
)

// maxTimelineEpochs bounds the epochs of one copy that get rows: the newest.
const maxTimelineEpochs = 1_000

// maxTimelineGaps bounds the holes of one copy that get rows.
const maxTimelineGaps = 20

// Add adds the events in the logs of a partition. A failed read is added to the partition's errors.
func (t *Timeline) Add(p *model.Partition) {
	t.names[model.ClusterPartition{Cluster: p.Cluster, Name: p.Name}] = p.TopicID
	writes := map[write]*TimelineEvent{}
	var order []write
	for _, c := range p.Copies {
		if !c.Readable() {
			continue
		}
		list, err := t.writesOf(p, c)
		for _, e := range list {
			k := write{e.Kind, e.Epoch, e.From, e.RawMs}
			if known := writes[k]; known != nil {
				known.Brokers = append(known.Brokers, e.Brokers...)
				continue
			}
			writes[k], order = &e, append(order, k)
		}
		if err == nil {
			err = t.holes(p, c)
		}
		if err != nil {
			p.Errors = append(p.Errors, model.FailedRead(c.Dir, err))
		}
		t.files(p, c)
	}
	for _, k := range order {
		e := writes[k]
		var names []string
		for _, b := range e.Brokers {
			names = lists.AppendNew(names, b.Name)
		}
		on := " (on " + model.BrokerList(names) + ")"
		e.Says += on
		if e.SaysIfOnly != "" {
			e.SaysIfOnly += on
		}
		t.add(*e)
	}
	t.traces(p)
}

// write identifies a write event, so that replicas with the same history share one row.
type write struct {
	kind  string
	epoch int32
	from  int64
	ms    int64
}

// writesOf is the first and the last batch of each epoch in one copy, by their largest
// timestamps.
func (t *Timeline) writesOf(p *model.Partition, c *model.Copy) (out []TimelineEvent, err error) {
	ranges := c.Log.Lineage
	if n := len(ranges); n > maxTimelineEpochs {
		t.note("%s on broker %s has %d epochs; only the newest %d are shown", p.Name, c.Broker.Name, n, maxTimelineEpochs)
		ranges = ranges[n-maxTimelineEpochs:]
	}
	for _, r := range ranges {
		for _, end := range []struct {
			kind, says string
			at         int64
		}{{TimeFirstWrite, "first batch", r.From}, {TimeLastWrite, "last batch", r.To - 1}} {
			for b, err := range c.Content().Blocks(end.at, end.at+1) {
				if err != nil {
					return out, err
				}
				if !b.Whole() {
					continue
				}
				e := event(p.Cluster, end.kind)
				e.Partition, e.TopicID, e.Epoch, e.From, e.To, e.rank = p.Name, p.TopicID, r.Epoch, b.Base, b.Next(), rankBatch
				e.Brokers, e.Source = []model.BrokerRef{c.Broker}, c.Dir
				what := words.If(r.Epoch < 0, " without a leader epoch", fmt.Sprint(" of epoch ", r.Epoch)) + ": offsets " + words.Span(b.Base, b.Next())
				if c.State != replica.Live {
					what += ", " + string(c.State)
				}
				e.Says, e.SaysIfOnly = end.says+what, "only batch"+what
				if b.Attributes.TimestampType() == batch.LogAppendTime {
					t.at(&e, b.MaxTimestamp, BrokerClock, leaderOfEpoch(p.Changes, r.Epoch))
				} else {
					t.at(&e, b.MaxTimestamp, ClientClock, -1)
				}
				out = append(out, e)
				break
			}
		}
	}
	return out, nil
}

// leaderOfEpoch is who led in an epoch by the metadata, -1 unknown.
func leaderOfEpoch(changes []kraft.Change, e int32) int32 {
	for change := range lists.Pointers(changes) {
		if change.LeaderEpoch == e && change.Leader >= 0 {
			return change.Leader
		}
	}
	return -1
}

// holes adds the offsets that a live log of a delete-policy topic misses; their time is that of the batch
// after them.
func (t *Timeline) holes(p *model.Partition, c *model.Copy) error {
	if c.State != replica.Live || p.Compacted() {
		return nil
	}
	n := 0
	for _, a := range c.Log.Anomalies.Kept {
		if !c.Log.IsUnexplainedGap(a) {
			continue
		}
		if n++; n > maxTimelineGaps {
			t.note("%s on broker %s has more than %d gaps; only the first ones are shown", p.Name, c.Broker.Name, maxTimelineGaps)
			break
		}
		e := event(p.Cluster, TimeGap)
		e.Partition, e.TopicID, e.From, e.To, e.rank = p.Name, p.TopicID, a.From, a.To, rankBatch
		e.Brokers, e.Source = []model.BrokerRef{c.Broker}, c.Dir
		e.Says = fmt.Sprintf("offsets %s are missing on broker %s (shown at the time of the next batch)", words.Span(a.From, a.To), c.Broker.Name)
		for b, err := range c.Content().Blocks(a.To, a.To+1) {
			if err != nil {
				return err
			}
			t.at(&e, b.MaxTimestamp, ClientClock, -1)
			break
		}
		t.add(e)
	}
	return nil
}

// files adds the times of a copy's own files.
func (t *Timeline) files(p *model.Partition, c *model.Copy) {
	row := func(kind string, f *logdir.File, says string) {
		if c.Disk.Window.Times.Of(f).IsZero() {
			return
		}
		e := event(p.Cluster, kind)
		e.Partition, e.TopicID, e.Brokers, e.Source, e.Says, e.rank = p.Name, p.TopicID, []model.BrokerRef{c.Broker}, f.Path, says, rankFile
		t.at(&e, f.ModTime.UnixMilli(), FileClock, idOf(c.Broker))
		t.add(e)
	}
	log := c.Log
	n := len(log.Segments)
	if n == 0 {
		return
	}
	first, last := log.Segments[0].Log, log.Segments[n-1].Log
	on := " on broker " + c.Broker.Name
	switch c.State {
	case replica.Deleted, replica.Replaced:
		row(TimeSetAside, first, path.Base(first.Path)+on+" was last written at this time; truncation, retention or the log cleaner later marked it for deletion")
		return
	case replica.Prestart:
		return
	case replica.Live:
	default:
		row(TimeSetAside, last, fmt.Sprintf("%s%s (%s) last written", path.Base(last.Path), on, c.State))
		return
	}
	row(TimeFile, last, fmt.Sprintf("%s%s last written: log end %d", path.Base(last.Path), on, log.LogEndOffset))
	if dir := log.Partition; dir != nil {
		says := "leader-epoch-checkpoint" + on + " written"
		if newest := lists.LastOrNil(log.Checkpoint); newest != nil {
			says += fmt.Sprintf(": newest entry is epoch %d from offset %d", newest.Epoch, newest.StartOffset)
		}
		row(TimeCheckpoint, dir.EpochsFile, says)
		row(TimeFile, dir.MetaFile, "partition.metadata"+on+" written: the directory was created")
	}
	if hw := log.HighWatermark; hw != nil {
		row(TimeCheckpoint, log.HighWatermarkFile, fmt.Sprintf("replication-offset-checkpoint%s written: high watermark %d", on, *hw))
	}
}

func idOf(b model.BrokerRef) int32 {
	if b.Known {
		return b.ID
	}
	return -1
}

// traces adds the losses that no copy has, at the time of the election that ended their epochs.
func (t *Timeline) traces(p *model.Partition) {
	for l := range lists.Pointers(p.Losses) {
		if l.Basis != "trace" {
			continue
		}
		e := event(p.Cluster, TimeTrace)
		e.Partition, e.TopicID = p.Name, p.TopicID
		where := "the offsets are not recorded"
		if l.From != nil {
			e.From = *l.From
			where = fmt.Sprintf("offset %d and above", *l.From)
			if l.To != nil {
				e.To = *l.To
				where = "offsets " + words.Span(*l.From, *l.To)
			}
		}
		e.Says = fmt.Sprintf("records are lost from every copy: %s (committed: %s)", where, l.Committed)
		if len(l.Evidence) > 0 {
			e.Says += ": " + l.Evidence[0].Claim
			e.Source = l.Evidence[0].Source
		}
		if len(l.Epochs) > 0 {
			newest := slices.Max(l.Epochs)
			e.Epoch = newest
			for c := range lists.Pointers(p.Changes) {
				if c.LeaderWritten && c.Leader >= 0 && c.LeaderEpoch > newest {
					if h := t.ids[p.Cluster]; h != nil && h.State != nil {
						t.at(&e, c.TimeMs, ControllerClock, h.Controller(c.Offset))
						e.Says = "with this election: " + e.Says
					}
					break
				}
			}
		}
		t.add(e)
	}
}

// logDirs adds the files of whole log directories, and finds the disks whose copies
// have lost the files' times.
func (t *Timeline) logDirs() {
	for _, cl := range t.inc.Clusters {
		for _, b := range cl.Brokers {
			d, ref := cl.Disks[b], cl.BrokerRefs[b]
			if why := d.Window.Times.WhyNone; why != "" {
				t.note("file times of broker %s are left out: %s", ref.Name, why)
				continue
			}
			for _, ld := range b.Dirs {
				for f := range ld.AllFiles() {
					if f.Kind != logdir.KindCleanShutdown || d.Window.Times.Of(f).IsZero() {
						continue
					}
					e := event(cl, TimeFile)
					e.Brokers, e.Source, e.rank = []model.BrokerRef{ref}, f.Path, rankFile
					e.Says = ".kafka_cleanshutdown on broker " + ref.Name + " written: it stopped cleanly"
					t.at(&e, f.ModTime.UnixMilli(), FileClock, idOf(ref))
					t.add(e)
				}
			}
		}
	}
}

// note adds a remark unless it is already there.
func (t *Timeline) note(format string, args ...any) {
	t.Notes = lists.AppendNew(t.Notes, fmt.Sprintf(format, args...))
}

// Skewed lists the nodes whose clocks were corrected, ascending.
func (o *TimelineOptions) Skewed() []int32 {
	return lists.SortedKeys(o.Skew)
}

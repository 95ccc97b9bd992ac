package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"os"
	"slices"
	"strings"

	"kafsck/format/incidentdir"
	"kafsck/internal/historytest"
	"kafsck/records/receipt"
)

// clusterID is Cluster.ID.
const clusterID = "aGlzdG9yaWVzLW9mLWxvZw"

// resent is Producers.Resent.
type resent struct {
	Offset      int64                `json:"offset"`
	Epoch       int32                `json:"epoch"`
	TimestampMs int64                `json:"timestampMs"`
	Key         []byte               `json:"key"`
	Value       []byte               `json:"value"`
	Headers     []historytest.Header `json:"headers"`
}

// restore stands for "kafsck-restore --execute", which needs a socket. It follows the same rules, on a folder or an export.
func (o *operator) restore(path string) error {
	// Its dry run shows a broker that is cut off, and the operator then mends the network.
	if err := o.startBrokers(nil); err != nil {
		return err
	}
	exports, plans := []string{path}, []string(nil)
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		exports, plans = incidentdir.Exports(path), incidentdir.Plans(path)
	}
	for _, file := range plans {
		if err := o.finishPlan(file); err != nil {
			return err
		}
	}
	for _, file := range exports {
		if err := o.restoreExport(file); err != nil {
			return err
		}
	}
	return o.play("wait 1")
}

// finishPlan aborts the transactions that a plan has left open, unless they were committed.
func (o *operator) finishPlan(file string) error {
	var plan struct {
		AfterCrash struct {
			Transactions []struct {
				Topic, Outcome string
				First          int64
			}
		}
	}
	text, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(text, &plan)
	}
	for _, t := range plan.AfterCrash.Transactions {
		if t.Outcome != "committed" {
			err = errors.Join(err, o.abortHanging(t.Topic, func(first int64) bool { return first >= t.First }))
		}
	}
	return errors.Join(err, o.writeReceipt(file, nil))
}

func (o *operator) restoreExport(file string) error {
	x, err := readExport(file)
	if err != nil {
		return o.fail("step/restore", "the export cannot be read: %v", err)
	}
	var lines []receipt.Partition
	for _, lost := range x.partitions {
		if strings.HasPrefix(lost.Partition, "__remote_log_metadata-") { // Its broker is outside the script.
			continue
		}
		line, err := o.restorePartition(x, lost)
		if err != nil {
			return err
		}
		lines = append(lines, line)
	}
	return o.writeReceipt(file, lines)
}

func (o *operator) writeReceipt(file string, lines []receipt.Partition) error {
	header := receipt.Header{Program: "histories", WrittenMs: o.NowMs, SentMs: o.NowMs, ClusterID: clusterID, Export: file, OpenGroups: new(0)}
	out, err := os.Create(receipt.Beside(file))
	if err != nil {
		return err
	}
	return errors.Join((&receipt.Receipt{Header: header, Partitions: lines}).Write(out), out.Close())
}

// restoration is the lost records of one partition, and the live log that they are compared with.
type restoration struct {
	export  export
	records []historytest.ExportedRecord // oldest first
	truth   *historytest.Partition
	live    historytest.Reading
}

func (o *operator) restorePartition(x export, lost receipt.ExportedPartition) (line receipt.Partition, err error) {
	r := restoration{export: x, records: slices.DeleteFunc(slices.Clone(x.records), func(e historytest.ExportedRecord) bool { return e.Partition != lost.Partition })}
	slices.SortStableFunc(r.records, func(a, b historytest.ExportedRecord) int {
		return cmp.Or(cmp.Compare(a.LeaderEpoch, b.LeaderEpoch), cmp.Compare(a.Offset, b.Offset))
	})
	topic := (&historytest.Partition{Name: lost.Partition}).Topic()
	if p, _ := o.partition(topic); p.Leader <= 0 {
		return line, o.fail("step/restore", "the restore comes while %s has no leader", lost.Partition)
	}
	if err := o.abortHanging(topic, func(first int64) bool { return wasCutOff(lost, first) }); err != nil {
		return line, err
	}
	if err := o.readLiveLog(&r, topic); err != nil {
		return line, err
	}
	var missing []resent
	for i, e := range r.records {
		if outcome, _ := r.outcome(i); outcome == receipt.Missing {
			missing = append(missing, resent{e.Offset, e.LeaderEpoch, e.TimestampMs, e.Key, e.Value, e.Headers})
		}
	}
	o.note("  sends %d of the %d exported records of %s", len(missing), len(r.records), lost.Partition)
	if len(missing) > 0 {
		if err := o.w.askKafka(request{Verb: "resend", Topic: topic, Records: missing}, new([]int64)); err != nil {
			return line, err
		}
	}
	if err := o.readLiveLog(&r, topic); err != nil {
		return line, err
	}
	return r.receiptLine(lost), nil
}

// wasCutOff reports whether the marker of the transaction that begins at an offset may be among the lost records.
func wasCutOff(lost receipt.ExportedPartition, first int64) bool {
	follows := func(l receipt.Loss) bool { return l.From != nil && l.Saved != receipt.Undetermined && *l.From > first }
	return slices.Contains(lost.Hanging, first) || slices.ContainsFunc(lost.Ranges, follows)
}

func (o *operator) readLiveLog(r *restoration, topic string) error {
	truth, err := o.truth()
	if err != nil {
		return err
	}
	r.truth = truth.Partition(topic + "-0")
	r.live, err = o.read(topic)
	return err
}

// outcome says what becomes of a lost record, and where it is in the live log, or -1.
func (r *restoration) outcome(i int) (receipt.Outcome, int64) {
	e := r.records[i]
	if left := r.whyLeftOut(e); left != "" {
		return left, -1
	}
	original := r.truth.Original(r.truth.Find(e.Offset, e.LeaderEpoch))
	isSuperseded := e.Mark == "superseded"
	// The restore also reads beyond a transaction that is still open.
	unstable := slices.DeleteFunc(slices.Clone(r.truth.Brokers[r.live.Broker-1].Stored), func(at int) bool {
		stored := r.truth.Records[at]
		isCommitted := stored.Transaction == 0 || r.endsInCommit(at)
		return stored.Offset < r.live.Reached || !isCommitted
	})
	live := slices.Concat(r.live.Records, unstable)
	for _, at := range live {
		now := r.truth.Records[at]
		switch {
		case at == original:
			return receipt.Present, now.Offset
		case now.CopyOf == original:
			return receipt.Restored, now.Offset
		}
		isSuperseded = isSuperseded || (now.Key == string(e.Key) && r.truth.Original(at) > original)
	}
	lost := r.truth.Records[original]
	for _, at := range live {
		now := r.truth.Records[at]
		isMarked := e.IsDuplicate() && now.Offset == e.MarkOffset && now.Repeats(lost)
		if isMarked || r.truth.Records[r.truth.Original(at)].IsRetryOf(lost) {
			return receipt.Present, now.Offset
		}
	}
	isFirstAttempt := func(earlier historytest.ExportedRecord) bool {
		return r.whyLeftOut(earlier) == "" && lost.IsRetryOf(r.truth.Records[r.truth.Find(earlier.Offset, earlier.LeaderEpoch)])
	}
	replaces := func(later historytest.ExportedRecord) bool {
		return string(later.Key) == string(e.Key) && r.whyLeftOut(later) == ""
	}
	switch {
	case r.truth.Compacted && slices.ContainsFunc(r.records[i+1:], replaces):
		return receipt.Replaced, -1
	case r.truth.Compacted && isSuperseded:
		return receipt.Superseded, -1
	case slices.ContainsFunc(r.records[:i], isFirstAttempt):
		return receipt.Resent, -1
	}
	return receipt.Missing, -1
}

// endsInCommit reports whether the leader has the commit marker of a record's transaction.
func (r *restoration) endsInCommit(record int) bool {
	return slices.ContainsFunc(r.truth.Brokers[r.live.Broker-1].Stored, func(at int) bool {
		marker := r.truth.Records[at]
		return marker.ProvesCommit && marker.Transaction == r.truth.Records[record].Transaction
	})
}

// whyLeftOut returns "" for a record that may be sent.
func (r *restoration) whyLeftOut(e historytest.ExportedRecord) receipt.Outcome {
	switch {
	case isInternal(e.Partition):
		return receipt.Internal
	case e.Control:
		return receipt.Marker
	case r.truth.Find(e.Offset, e.LeaderEpoch) < 0:
		return receipt.Undecided // operator.exported reports it.
	case e.Cause == "missed-tombstone", e.Cause == "missed-marker", e.Cause == "maybe-deleted":
		return receipt.Declined // The restore holds it back and asks, and the operator believes that it was deleted.
	case e.TransactionState == "none", e.TransactionState == "committed", r.export.provesCommit(e):
		return ""
	case e.TransactionState == "aborted":
		return receipt.Aborted
	case e.TransactionState == "unknown":
		return receipt.Undecided
	}
	return receipt.Uncommitted
}

func (r *restoration) receiptLine(lost receipt.ExportedPartition) receipt.Partition {
	line := receipt.Partition{Topic: r.truth.Topic(), LeaderEpoch: lost.LeaderEpoch, Crashes: lost.Crashes, Ranges: []receipt.Range{}, Read: r.liveEpochs()}
	if lost.TopicID != nil {
		line.TopicID = *lost.TopicID
	}
	for _, l := range lost.Ranges {
		line.Ranges = append(line.Ranges, receipt.Range{Loss: l, Outcomes: map[receipt.Outcome]int64{}})
	}
	isDone := true
	for i, e := range r.records {
		at := slices.IndexFunc(line.Ranges, func(x receipt.Range) bool { return x.Covers(e.Offset, e.LeaderEpoch) })
		if at < 0 {
			at = len(line.Ranges)
			own := receipt.Loss{From: new(e.Offset), To: new(e.Offset + 1), Epochs: []int32{e.LeaderEpoch}, Saved: receipt.SavedAll}
			line.Ranges = append(line.Ranges, receipt.Range{Loss: own, Outcomes: map[receipt.Outcome]int64{}})
		}
		outcome, now := r.outcome(i)
		line.Ranges[at].Outcomes[outcome]++
		if now >= 0 {
			line.Ranges[at].AddOffset(e.Offset, now)
		}
		isDone = isDone && outcome != receipt.Missing && outcome != receipt.Undecided
	}
	for i := range line.Ranges {
		x := &line.Ranges[i]
		x.Complete = isInternal(lost.Partition) || (x.Saved != receipt.SavedPart && (isDone || x.Saved != receipt.SavedAll))
	}
	return line
}

func (r *restoration) liveEpochs() (epochs []receipt.EpochRange) {
	for _, i := range r.truth.Brokers[r.live.Broker-1].Stored {
		record := r.truth.Records[i]
		if len(epochs) == 0 || epochs[len(epochs)-1].Epoch != record.Epoch {
			epochs = append(epochs, receipt.EpochRange{Epoch: record.Epoch, From: record.Offset})
		}
		epochs[len(epochs)-1].To = record.Offset + 1
	}
	return epochs
}

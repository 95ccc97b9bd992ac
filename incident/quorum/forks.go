package quorum

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"kafsck/batch"
	"kafsck/format/kraft"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/segment"
)

// MetadataFindings checks each copy of a cluster's metadata log, and compares the copies with each other. Unless
// FilesOnly is set, that reads them again.
func MetadataFindings(inc *model.Inputs, cl *model.Cluster) (out []finding.Finding) {
	doubts := map[*kraft.Log]string{}
	for c := range lists.Pointers(cl.MetadataCopies) {
		var differences []kraft.SnapshotDifference
		if !inc.Options.FilesOnly && worthComparing(c.Log) {
			var err error
			if differences, err = compareSnapshots(c); err != nil {
				inc.Errors = append(inc.Errors, model.FailedRead(c.Dir.Dir, err))
			} else if len(differences) > 0 {
				doubts[c.Log] = "its own snapshot " + differences[0].Name + " contradicts it"
			}
		}
		out = append(out, check.MetadataSnapshots(c.Dir, c.Broker.Name, c.Log, differences)...)
	}
	for _, b := range cl.Brokers {
		for _, d := range b.Dirs {
			out = append(out, check.BootstrapCheckpoint(d, cl.BrokerRefs[b].Name, cl.Bootstraps[d].Damage)...)
		}
	}
	newest := cl.Metadata
	if newest != nil && newest.EndOffset <= 0 {
		newest = nil
	}
	out = append(out, check.Quorum(model.QuorumNodes(cl), newest)...)
	if !inc.Options.FilesOnly {
		out = append(out, check.MetadataForks(metadataForks(inc, cl, doubts))...)
	}
	return out
}

// worthComparing reports whether a replay of the log reaches a snapshot's offset with a known state, so that the two
// can be compared.
func worthComparing(l *kraft.Log) bool {
	return slices.ContainsFunc(l.Snapshots, func(s kraft.Snapshot) bool {
		return s.Complete && s.EndOffset > max(l.SnapshotEnd, l.StartOffset, 0) && s.EndOffset <= l.EndOffset
	})
}

func compareSnapshots(c *model.MetadataDir) ([]kraft.SnapshotDifference, error) {
	if c.SnapshotsCompared {
		return c.Log.SnapshotDifferences, nil
	}
	var open metadataFiles
	defer open.close()
	in, err := open.input(c.Dir, false)
	if err != nil {
		return nil, err
	}
	return kraft.CompareSnapshots(in)
}

// metadataForks finds where copies of the metadata log diverge.
func metadataForks(inc *model.Inputs, cl *model.Cluster, doubts map[*kraft.Log]string) (out []check.MetadataFork) {
	reported := 0
	for _, c := range cl.MetadataCopies {
		if c.Log.Batches > 0 {
			reported++
		}
	}
	if reported < 2 || copiesAgree(cl) {
		return nil
	}
	j := cl.Joined()
	if !cl.JoinReported {
		inc.Errors, cl.JoinReported = append(inc.Errors, j.Errors...), true
	}
	var offsets []int64
	for i := range j.Copies {
		if at := j.Copies[i].Line.ForkAt; at >= 0 {
			offsets = lists.AppendNew(offsets, at)
		}
	}
	slices.Sort(offsets)
	for _, at := range offsets {
		k, err := forkAt(j.Copies, at, doubts)
		if err != nil {
			inc.AddError(j.Copies[0].Dir.Dir, err)
			continue
		}
		if k != nil {
			out = append(out, *k)
		}
	}
	return out
}

// metadataBatch is a batch of one copy with its records.
type metadataBatch struct {
	file    *logdir.File
	pos     int64
	view    batch.View
	records []batch.Record
}

// forkAt describes the copies at a batch in which they differ, ignoring those that forked earlier.
func forkAt(copies []model.JoinedCopy, at int64, doubts map[*kraft.Log]string) (*check.MetadataFork, error) {
	k := &check.MetadataFork{Offset: at, Record: -1}
	var found []*metadataBatch
	for c := range lists.Pointers(copies) {
		if c.Line.ForkAt >= 0 && c.Line.ForkAt < at {
			continue
		}
		b, err := batchAt(c.Dir, at)
		if err != nil {
			return nil, err
		}
		if b == nil {
			continue
		}
		content := slices.IndexFunc(found, func(o *metadataBatch) bool { return bytes.Equal(o.view.Raw, b.view.Raw) })
		if content < 0 {
			content = len(found)
			found = append(found, b)
		}
		snapshot := int64(-1)
		for _, s := range c.Log.Snapshots {
			if s.Complete {
				snapshot = max(snapshot, s.EndOffset)
			}
		}
		k.Sides = append(k.Sides, check.ForkSide{Broker: c.Broker.Name, File: b.file.Path, Position: b.pos, Epoch: b.view.PartitionLeaderEpoch, Content: content, Snapshot: snapshot, Doubt: doubts[c.Log]})
		markVoters(lists.LastOrNil(k.Sides), &c.MetadataDir)
	}
	if len(found) < 2 {
		return nil, nil // batched differently; history compares the records
	}
	k.Record = firstOther(found)
	for side := range lists.Pointers(k.Sides) {
		side.Says = found[side.Content].says(found, k.Record)
	}
	count := map[int]int{}
	for _, s := range k.Sides {
		count[s.Content]++
	}
	slices.SortStableFunc(k.Sides, func(a, b check.ForkSide) int {
		doubtedFirst := model.BoolToInt(b.Doubt != "") - model.BoolToInt(a.Doubt != "")
		return cmp.Or(doubtedFirst, cmp.Compare(a.Epoch, b.Epoch), cmp.Compare(count[a.Content], count[b.Content]), cmp.Compare(a.Content, b.Content))
	})
	return k, nil
}

// batchAt reads the batch that begins at an offset, nil if none does.
func batchAt(p *logdir.Partition, at int64) (*metadataBatch, error) {
	var in *logdir.File
	for _, s := range p.Segments {
		if s.Log != nil && (s.Suffix == logdir.NoSuffix || s.Suffix == logdir.Deleted) && s.BaseOffset <= at {
			in = s.Log // a live segment comes after a .deleted one with the same base offset
		}
	}
	if in == nil {
		return nil, nil
	}
	var files metadataFiles
	defer files.close()
	r, err := files.open(p, in)
	if err != nil {
		return nil, err
	}
	for frame, err := range segment.Scan(r, in.Size, segment.ScanOptions{NextOffset: in.BaseOffset}) {
		if err != nil {
			return nil, err
		}
		if frame.Kind != segment.Batch || frame.Damage != nil || frame.Raw == nil {
			continue
		}
		if frame.Batch.BaseOffset > at {
			return nil, nil
		}
		if frame.Batch.BaseOffset < at {
			continue
		}
		b := &metadataBatch{file: in, pos: frame.Pos, view: frame.Batch.Clone()}
		for rec, err := range b.view.Records(batch.NewDecompressor(batch.DefaultLimit)) {
			if err != nil {
				break // shown as an unreadable record
			}
			b.records = append(b.records, batch.Record{Offset: rec.Offset, Timestamp: rec.Timestamp, Key: bytes.Clone(rec.Key), Value: bytes.Clone(rec.Value)})
		}
		return b, nil
	}
	return nil, nil
}

// firstOther is the offset of the first record that is not the same in all batches, -1 if only
// their headers differ.
func firstOther(list []*metadataBatch) int64 {
	first := list[0].records
	for i := range first {
		for _, o := range list[1:] {
			if i >= len(o.records) || !sameRecord(&first[i], &o.records[i]) {
				return first[i].Offset
			}
		}
	}
	for _, o := range list[1:] {
		if len(o.records) > len(first) {
			return o.records[len(first)].Offset
		}
	}
	return -1
}

func sameRecord(a, b *batch.Record) bool {
	return a.Offset == b.Offset && a.Timestamp == b.Timestamp && bytes.Equal(a.Key, b.Key) && bytes.Equal(a.Value, b.Value)
}

// says describes a record by its type, its time, and the fields that differ between the batches.
func (b *metadataBatch) says(all []*metadataBatch, offset int64) string {
	if offset < 0 {
		return fmt.Sprintf("the same records with a different header (CRC 0x%08x)", b.view.CRC)
	}
	mine := b.record(offset)
	var others []metadataRecord
	for _, o := range all {
		if o != b {
			others = append(others, o.record(offset))
		}
	}
	return mine.beside(others)
}

// metadataRecord is a record in words, and its fields, as kafka-dump-log shows them.
type metadataRecord struct {
	words string // "PARTITION_CHANGE_RECORD", or why there are no fields
	time  string // "" there is no record
	// version and data of the record; nil where it cannot be decoded
	fields map[string]json.RawMessage
}

func (b *metadataBatch) record(offset int64) metadataRecord {
	i := slices.IndexFunc(b.records, func(r batch.Record) bool { return r.Offset == offset })
	if i < 0 {
		return metadataRecord{words: "no readable record"}
	}
	r := &b.records[i]
	m := metadataRecord{time: strconv.FormatInt(r.Timestamp, 10) + " ms"}
	if t := time.UnixMilli(r.Timestamp).UTC(); t.Year() >= 0 && t.Year() <= 9999 {
		m.time = t.Format("2006-01-02T15:04:05.000Z")
	}
	if b.view.Attributes.Control() {
		if c, err := batch.ParseControl(r.Key, r.Value); err == nil {
			m.words = fmt.Sprintf("a %s record", c.Type)
			return m
		}
	}
	var parts struct {
		Version json.RawMessage            `json:"version"`
		Data    map[string]json.RawMessage `json:"data"`
	}
	rec, err := kraft.DecodeRecord(r.Value)
	text, failed := json.Marshal(rec)
	if err := errors.Join(err, failed); err != nil || json.Unmarshal(text, &parts) != nil {
		m.words = "a record of " + words.Comma(len(r.Value)) + " bytes that cannot be decoded"
		return m
	}
	m.words, m.fields = fmt.Sprint(rec.Type()), parts.Data
	if m.fields == nil {
		m.fields = map[string]json.RawMessage{}
	}
	m.fields["version"] = parts.Version
	return m
}

// maxFields bounds how many fields that differ are shown.
const maxFields = 2

// beside describes a record in contrast to those that other copies have at its offset.
func (m *metadataRecord) beside(others []metadataRecord) string {
	text := m.words + words.Prefixed(" at ", m.time)
	if m.fields == nil {
		return text
	}
	var names []string // the fields that another record of the same type lacks, or has with another value
	alone := true
	for o := range lists.Pointers(others) {
		if o.words != m.words || o.fields == nil {
			continue
		}
		alone = false
		for name := range o.fields {
			if !bytes.Equal(m.fields[name], o.fields[name]) {
				names = append(names, name)
			}
		}
		for name := range m.fields {
			if _, has := o.fields[name]; !has {
				names = append(names, name)
			}
		}
	}
	if alone {
		for name := range m.fields {
			if name != "version" {
				names = append(names, name)
			}
		}
	}
	names = lists.Distinct(names)
	for i, name := range names {
		if i == maxFields {
			text += fmt.Sprintf(", … %d more of its fields", len(names)-i)
			break
		}
		at := 0
		for j := range others {
			at = max(at, commonPrefix(m.fields[name], others[j].fields[name]))
		}
		value := "no " + name
		if v, has := m.fields[name]; has {
			value = name + " " + excerpt(string(v), at)
		}
		text += words.If(i == 0, ": ", ", ") + value
	}
	return text
}

// commonPrefix returns the number of leading bytes that two different texts share.
func commonPrefix(a, b []byte) int {
	if bytes.Equal(a, b) {
		return 0
	}
	n := 0
	for n < len(a) && n < len(b) && a[n] == b[n] {
		n++
	}
	return n
}

// excerpt returns the text around a position.
func excerpt(s string, at int) string {
	const before, after = 16, 32
	from, to := 0, min(len(s), at+after)
	if at > 2*before {
		from = at - before
	}
	out := strings.ToValidUTF8(s[from:to], "")
	if from > 0 {
		out = "…" + out
	}
	if to < len(s) {
		out += "…"
	}
	return out
}

// copiesAgree reports whether the copies are known to have no fork without reading them again.
func copiesAgree(cl *model.Cluster) bool {
	var open metadataFiles
	defer open.close()
	var inputs []kraft.Input
	var logs []*kraft.Log
	for _, c := range cl.MetadataCopies {
		if c.Outlined != nil { // it is equal to a part of another copy
			continue
		}
		in, err := open.input(c.Dir, false)
		if err != nil || slices.ContainsFunc(c.Dir.Segments, func(s *logdir.Segment) bool { return s.Suffix == logdir.Deleted }) {
			return false // the first pass has not seen segments that were set aside
		}
		inputs, logs = append(inputs, in), append(logs, c.Log)
	}
	return kraft.Agree(inputs, logs)
}

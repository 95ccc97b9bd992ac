package inspect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"iter"
	"math"

	"kafsck/format/bundle"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/segment"
)

// maxComparedBatches bounds a comparison that only asks whether two directories have the same history.
const maxComparedBatches = 20_000

// batchIdentity holds the fields that are equal in every copy of a batch, or of a message of format 0 or 1.
type batchIdentity struct {
	from, next int64 // offsets [from, next)
	epoch      int32
	crc        uint32
	records    int64
}

// soundBatches yields the intact batches of a live log from an offset on. The error is a failed read.
func soundBatches(p *logdir.Partition, from int64) iter.Seq2[batchIdentity, error] {
	return func(yield func(batchIdentity, error) bool) {
		if p.Collected != nil {
			yieldCollectedBatches(p, from, yield)
			return
		}
		for i, s := range p.Segments {
			if !s.HasCurrentLog() || s.Log.Size <= 0 {
				continue
			}
			if i+1 < len(p.Segments) && p.Segments[i+1].HasCurrentLog() && p.Segments[i+1].BaseOffset <= from {
				continue
			}
			if !yieldSoundBatches(s.Log, from, yield) {
				return
			}
		}
	}
}

func yieldSoundBatches(f *logdir.File, from int64, yield func(batchIdentity, error) bool) bool {
	for frame, err := range f.Frames(segment.ScanOptions{NextOffset: f.BaseOffset}) {
		if err != nil {
			yield(batchIdentity{}, err)
			return false
		}
		var b batchIdentity
		switch {
		case frame.Damage != nil:
			continue
		case frame.Kind == segment.Batch:
			v := &frame.Batch
			b = batchIdentity{v.BaseOffset, v.NextOffset(), v.PartitionLeaderEpoch, v.CRC, int64(v.RecordCount)}
		case frame.Kind == segment.Legacy && frame.Raw != nil:
			b = batchIdentity{frame.Legacy.Offset, frame.Legacy.Offset + 1, -1, crc32.ChecksumIEEE(frame.Raw), 1}
		default:
			continue
		}
		if b.next <= from {
			continue
		}
		if !yield(b, nil) {
			return false
		}
	}
	return true
}

func yieldCollectedBatches(p *logdir.Partition, from int64, yield func(batchIdentity, error) bool) {
	var log *replica.Log
	sources, err := replica.View(p)
	if err == nil {
		log, err = replica.Read(context.Background(), sources[0], replica.Options{}) // this only unpacks what the bundle has
	}
	if err == nil && log.HasLegacy { // the bundle has another checksum of such messages
		err = bundle.ErrNoContent
	}
	if err != nil {
		yield(batchIdentity{}, err)
		return
	}
	for b, err := range log.Blocks(from, math.MaxInt64) {
		if (err != nil || b.Whole()) && !yield(batchIdentity{b.Base, b.Next(), b.WrittenEpoch, b.CRC, int64(b.Records)}, err) {
			return
		}
	}
}

// firstOffset is the base offset of the first segment of a live log, -1 without one.
func firstOffset(p *logdir.Partition) int64 {
	for _, s := range p.Segments {
		if s.HasCurrentLog() {
			return s.BaseOffset
		}
	}
	return -1
}

// compareHistories compares up to maxComparedBatches of two directories, from their first common offset. fact says how
// far they agree, and means says whether they belong to the same topic.
func compareHistories(a, b *logdir.Partition) (fact, means string, err error) {
	const unknown = "no record shows whether they are the same topic"
	from := max(firstOffset(a), firstOffset(b))
	if from < 0 || firstOffset(a) < 0 || firstOffset(b) < 0 {
		return "one of them has no log", unknown, nil
	}
	nextA, stopA := iter.Pull2(soundBatches(a, from))
	defer stopA()
	nextB, stopB := iter.Pull2(soundBatches(b, from))
	defer stopB()
	var first, last, records int64 = -1, -1, 0
	for range maxComparedBatches {
		x, errA, okA := nextA()
		y, errB, okB := nextB()
		if err := cmp.Or(errA, errB); err != nil {
			if m, missing := errors.AsType[*bundle.Missing](err); missing && !m.Anew {
				return "a bundle lacks some of their batch headers", needsHeaders, nil
			} else if missing || errors.Is(err, bundle.ErrNoContent) {
				return "their batches were not compared", "to see whether they are the same topic, run kafsck on the directories instead of a bundle", nil
			}
			return "", "", err
		}
		if !okA || !okB {
			if first < 0 {
				return "they have no offsets in common", unknown, nil
			}
			return fmt.Sprintf("all %s records at their common offsets (%s) are identical, including leader epochs", words.Comma(records), words.Offsets(first, last)), oneTopic, nil
		}
		if x != y {
			at := min(x.from, y.from)
			if first < 0 {
				return fmt.Sprintf("they already differ at their first common offset, %d", max(at, from)), "the topic was deleted and created again", nil
			}
			return fmt.Sprintf("the first %s records (%s) are identical, including leader epochs, and the logs differ from offset %d on", words.Comma(records), words.Offsets(first, last), at), "the same topic, with logs that diverge at that offset", nil
		}
		if first < 0 {
			first = x.from
		}
		last = x.next
		records += x.records
	}
	return fmt.Sprintf("the first %s common records (%s) are identical, including leader epochs; the rest was not compared", words.Comma(records), words.Offsets(first, last)), "most likely the same topic", nil
}

// OneTopic reports whether two directories with the same name but different topic ids certainly belong to the same
// topic. They do if they have the same batches wherever they overlap. The error is a failed read.
func OneTopic(a, b *logdir.Partition) (bool, error) {
	_, means, err := compareHistories(a, b)
	return means == oneTopic, err
}

// oneTopic is the conclusion for logs that agree wherever they overlap.
const oneTopic = "the same topic"

// needsHeaders takes the place of a conclusion until a further bundle has been collected.
const needsHeaders = "kafsck repair plan names the collect commands that show whether they are the same topic"

// sameTopic compares a live directory with one that has the same name but another topic id. It returns nil if there is
// no such directory.
func sameTopic(inc *model.Inputs, odd *logdir.Partition) *finding.Evidence {
	for p := range inc.Case.AllPartitions() {
		if p == odd || p.State != logdir.Live || p.Topic != odd.Topic || p.Partition != odd.Partition || !p.HasTopicID || p.TopicID == odd.TopicID {
			continue
		}
		if inc.Options.FilesOnly {
			return new(finding.About(odd.Dir, " and %s: their records were not compared at --level files", p.Dir))
		}
		fact, means, err := compareHistories(odd, p)
		text := fact + ": " + means
		if err != nil {
			text = "their records could not be compared: " + err.Error()
			inc.Errors = append(inc.Errors, model.FailedRead(odd.Dir, err))
		}
		return new(finding.About(odd.Dir, " and %s: %s", p.Dir, text))
	}
	return nil
}

// addSameTopicEvidence adds evidence to the findings about topic ids: whether the records belong to the same topic.
func addSameTopicEvidence(inc *model.Inputs, list []finding.Finding) {
	for f := range lists.Pointers(list) {
		if f.Code != finding.TopicIDMismatch {
			continue
		}
		for p := range inc.Case.AllPartitions() {
			if p.MetaFile != nil && p.MetaFile.Path == f.At.File && p.State == logdir.Live {
				f.Unrepairable = !outvotedByTwins(inc, p)
				if e := sameTopic(inc, p); e != nil {
					f.Evidence = append(f.Evidence, *e)
				}
				break
			}
		}
	}
}

// outvotedByTwins reports whether most replicas of a partition have another topic id than own, and
// the same records. Only then does a plan rewrite its id.
func outvotedByTwins(inc *model.Inputs, own *logdir.Partition) bool {
	lead := 0
	for p := range inc.Case.AllPartitions() {
		switch {
		case p.State != logdir.Live || !p.HasTopicID || p.Name() != own.Name():
		case p.TopicID == own.TopicID:
			lead--
		case inc.Options.FilesOnly:
			lead++
		default:
			if _, means, _ := compareHistories(own, p); means != oneTopic && means != needsHeaders {
				return false
			}
			lead++
		}
	}
	return lead > 0
}

// adviseOnDuplicates adds to the last finding how two live directories of one broker differ, and which to
// keep: the one with the newest epoch, then the longer one.
func adviseOnDuplicates(p *model.Partition, a, b *model.Copy, filesOnly bool) {
	f := lists.LastOrNil(p.Findings)
	if !a.Readable() || !b.Readable() {
		return
	}
	if filesOnly {
		f.AddClaim("the two logs were not compared at --level files")
		return
	}
	text, _, err := compareHistories(a.Log.Partition, b.Log.Partition)
	if err != nil {
		p.ReadFailed(b.Dir, err)
		return
	}
	f.AddClaim("%s", text)
	keep, other, why := a, b, ""
	if replica.CompareRecency(a.Log, b.Log) < 0 {
		keep, other = b, a
	}
	otherEnd := other.Log.LogEndOffset
	switch epoch := keep.Log.LatestEpoch(); {
	case epoch != other.Log.LatestEpoch():
		why = fmt.Sprintf("its latest epoch is %d, while the other directory's is %d", epoch, other.Log.LatestEpoch())
	case keep.Log.LogEndOffset != otherEnd:
		why = fmt.Sprintf("both have epoch %d, and it ends at offset %d while the other directory ends at %d", epoch, keep.Log.LogEndOffset, otherEnd)
	default:
		f.Next = fmt.Sprintf("Both have the same epoch and end offset: keep either %s or %s, and move the other out of the log directory.", a.Dir, b.Dir)
		return
	}
	f.Next = fmt.Sprintf("Keep %s: %s. Move %s out of the log directory, and keep it until the broker is running again.", keep.Dir, why, other.Dir)
	if otherEnd > keep.Log.LogEndOffset {
		f.Next += fmt.Sprintf(" The directory to move has the longer log (it ends at %d). kafsck loss shows its extra records.", otherEnd)
	}
}

package change

import (
	"errors"
	"path"
	"slices"

	"kafsck/diff"
	"kafsck/format/bundle"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// addLog enters the changes of a log that a broker has at both moments.
func (j *judge) addLog(before, after *model.Copy) error {
	own, err := j.findDropped(before, after)
	if err != nil {
		return err
	}
	j.addSetbacks(before, after)
	if !j.opt.CountDifferences {
		return nil
	}
	j.addMove(before, after)
	j.addEpochs(before, after)
	j.addElections(after)
	j.addDamage(before, after, own)
	// Both logs have the same history in common, as far as they reach.
	common := replica.Span{From: max(before.Log.LogStartOffset, after.Log.LogStartOffset), To: min(before.Log.LogEndOffset, after.Log.LogEndOffset)}
	for _, x := range own {
		if x.kind != model.ChangeMissing {
			common.To = min(common.To, *x.From)
		}
	}
	if from := max(common.To, after.Log.LogStartOffset); from < after.Log.LogEndOffset {
		err = j.addRange(model.ChangeAppended, after, from, after.Log.LogEndOffset)
	}
	return errors.Join(err, j.addExpired(before, after, min(common.To, max(j.p.StartOf(after), j.p.UnexcusedOf(after).To))), j.addCleaned(before, after, common, own))
}

// addSetbacks enters a high watermark or a log start that went back.
func (j *judge) addSetbacks(before, after *model.Copy) {
	old, now := before.Log.HighWatermark, after.Log.HighWatermark
	if old != nil && now != nil && *now < *old {
		j.add(after, model.Change{Kind: model.ChangeWatermarkBack, From: *now, To: *old})
	}
	start := j.p.StartOf(after)
	if after.Hot() { // a running broker writes its log starts only once a minute
		start = max(start, after.Extent().DeletedBelow())
	}
	if oldStart := j.p.StartOf(before); start < oldStart && !after.Log.Empty() {
		j.add(after, model.Change{Kind: model.ChangeLogStartBack, From: start, To: oldStart})
	}
}

func (j *judge) addMove(before, after *model.Copy) {
	old, now := before.Log.Partition.LogDir, after.Log.Partition.LogDir
	isMoved := old.DirectoryID() != now.DirectoryID()
	if old.DirectoryID() == "" || now.DirectoryID() == "" {
		hasSeveralDisks := len(old.Broker.Dirs) > 1 || len(now.Broker.Dirs) > 1
		isMoved = hasSeveralDisks && path.Base(old.Path) != path.Base(now.Path)
	}
	if isMoved {
		j.add(after, model.Change{Kind: model.ChangeMoved, OldDisk: old.Path, NewDisk: now.Path})
	}
}

func (j *judge) addEpochs(before, after *model.Copy) {
	var epochs []int32
	for _, e := range slices.Concat(after.Log.Epochs().Rebuilt(), after.Log.Credible()) {
		if e.Epoch > before.Log.LatestEpoch() {
			epochs = append(epochs, e.Epoch)
		}
	}
	if len(epochs) > 0 {
		j.add(after, model.Change{Kind: model.ChangeEpochs, Epochs: lists.Distinct(epochs)})
	}
}

// addElections enters the unclean elections between the two moments.
func (j *judge) addElections(after *model.Copy) {
	var epochs []int32
	for c := range lists.Pointers(j.p.Changes) {
		hasOtherReplica := len(c.Replicas) > 1 // Kafka also marks the return of an only replica as unclean
		isNew := c.Unclean && !slices.Contains(j.p.Known.Elections, c.LeaderEpoch)
		if isNew && hasOtherReplica && j.isBetweenCopies(c, after) {
			epochs = append(epochs, c.LeaderEpoch)
		}
	}
	if len(epochs) > 0 {
		j.add(after, model.Change{Kind: model.ChangeUnclean, Epochs: lists.Distinct(epochs)})
	}
}

// isBetweenCopies reports whether a later copy reaches an election, and no earlier one does. A log shows an epoch only once it has
// records, so the broker's own metadata count too.
func (j *judge) isBetweenCopies(elected *kraft.Change, after *model.Copy) bool {
	reaches := func(c *model.Copy) bool {
		return c.Log.LatestEpoch() >= elected.LeaderEpoch || c.Disk.End().MetadataOffset > elected.Offset
	}
	return reaches(after) && !slices.ContainsFunc(j.p.Copies, func(c *model.Copy) bool { return c.IsEarlier && c.Readable() && reaches(c) })
}

// addExpired enters the records below the later log start, as far as no other change has them.
func (j *judge) addExpired(before, after *model.Copy, to int64) (err error) {
	from := before.Log.LogStartOffset
	if from >= to {
		return nil
	}
	unexplained := spans.Clip(j.unexplained(after), from, to)
	for _, s := range unexplained {
		err = j.addRange(model.ChangeOldestGone, before, s.From, s.To)
	}
	if j.p.StartOf(before) >= j.p.StartOf(after) {
		return err
	}
	for _, s := range spans.Without([]replica.Span{{From: from, To: to}}, unexplained) {
		err = errors.Join(err, j.addRange(model.ChangeExpired, before, s.From, s.To))
	}
	return err
}

// unexplained returns the oldest offsets that a copy lacks without a sign of retention or of a deletion.
func (j *judge) unexplained(c *model.Copy) []replica.Span {
	for _, u := range j.p.Undetermined {
		if u.IsOldest && u.Broker == c.Broker {
			return []replica.Span{{From: u.From, To: u.To}}
		}
	}
	return []replica.Span{j.p.UnexcusedOf(c)}
}

// addCleaned enters the records that the cleaner has removed from the offsets that both logs have, or that are back there.
func (j *judge) addCleaned(before, after *model.Copy, common replica.Span, own []dropped) error {
	differing, err := diff.DifferingBatches(before.Content(), after.Content(), common)
	if err != nil && !bundle.IsMissing(err) {
		return err
	}
	if len(differing) == 0 {
		return nil
	}
	x := model.Change{Kind: model.ChangeCleaned}
	for _, s := range differing {
		old, isOldExact, oldErr := count(j.p, before, s)
		now, isExact, err := count(j.p, after, s)
		if err := errors.Join(oldErr, err); err != nil {
			return err
		}
		if isOldExact && isExact {
			x.Records += old - now
		} else {
			x.IsEstimated = true
		}
	}
	for _, d := range own {
		if d.kind == model.ChangeMissing && *d.From >= common.From {
			x.Records -= *d.DataRecords
		}
	}
	isExplained := slices.ContainsFunc(j.row.Changes, func(c model.Change) bool {
		return c.Kind == model.ChangeRepaired && slices.Contains(c.Brokers, after.Broker)
	})
	hasMore := x.Records < 0 && !x.IsEstimated
	switch {
	case hasMore && !isExplained && !before.Hot():
		x.Kind, x.Records = model.ChangeRepaired, -x.Records
	case j.p.CompactedAt(common.From) && (x.Records > 0 || x.IsEstimated):
		x.Records = max(x.Records, 0)
	default:
		return nil
	}
	x.From, x.To = differing[0].From, lists.Last(differing).To
	j.add(after, x)
	return nil
}

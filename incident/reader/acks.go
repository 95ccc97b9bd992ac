package reader

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"kafsck/diff"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica"
)

// ackSample compares the values of one acks file with the records at the same offsets.
type ackSample struct {
	file            *commitment.AckLog
	same, different int
	// unexplained counts the differences that a lost record cannot explain. Either the file has only the start of the
	// value, or the record is from the first leader epoch and so cannot have replaced another.
	unexplained int
	first       string // where the first difference is
	// hasOtherClock is set if a timestamp is slightly off between two that match. No election explains that.
	hasOtherClock bool
	// nearMisses counts the differences in which the file has the start of the value, or a slightly later time.
	nearMisses int
	mismatches map[string][]mismatch // by partition
	// hasLog is set if the inputs have a log of one of its partitions. Otherwise nothing could match it.
	hasLog bool
}

// sampleSize is the number of matching values after which a file is accepted.
const sampleSize = 200

func (s *ackSample) cleared() bool { return s.same >= sampleSize && s.same > s.unexplained }

// VerifyAcks moves the acks files that do not describe these logs from the evidence to Errors.
// Each of their lines would otherwise count as a lost record, or as nothing. Call it before Partitions.
func VerifyAcks(inc *model.Inputs, ctx context.Context, losses LossesWithoutAcks) {
	if inc.Options.Acks == nil {
		return
	}
	matchRenamedLogs(inc, ctx)
	samples := sampleAcks(inc, ctx)
	anyMatch := slices.ContainsFunc(samples, func(s *ackSample) bool { return s.same > 0 })
	known := map[string]bool{}
	for _, g := range List(&model.Inputs{Clusters: inc.Clusters, Options: &model.Options{Dead: inc.Options.Dead}}) {
		known[g.name] = true
	}
	var usable []*commitment.AckLog
	for _, s := range samples {
		var err error
		isContradicted := s.hasOtherClock || s.unexplained > s.same || (s.different > 0 && !anyMatch)
		isContradicted = isContradicted && !s.listsLostRecords(losses)
		switch partitions := s.file.Partitions(); {
		case len(partitions) == 0:
			err = errors.New(`this acks file has no acknowledgement with an "offset"; each line needs topic, partition, offset, and timestamp or value`)
		case !slices.ContainsFunc(partitions, func(name string) bool { return known[name] }):
			err = fmt.Errorf("this acks file covers only partitions that are not among the inputs, such as %s", partitions[0])
		case isContradicted && s.file.ByTime > 0:
			err = fmt.Errorf("this acks file was ignored, because its timestamps do not match the records at their offsets (first: %s); it must have the timestamps that the producer's callback gives, and not the times of logging", s.first)
		case isContradicted:
			err = fmt.Errorf("this acks file was ignored, because its values do not match the records at their offsets (first: %s); the file must have the complete record values, as text, from this cluster", s.first)
		default:
			usable = append(usable, s.file)
			continue
		}
		inc.AddError(s.file.Name, err)
	}
	if len(usable) < len(samples) {
		inc.Options.Acks = commitment.JoinAcks(usable, false)
	}
	if log := inc.Options.Acks; log != nil && !anyMatch && slices.ContainsFunc(samples, func(s *ackSample) bool { return s.hasLog }) {
		if log.Complete {
			inc.Notes = append(inc.Notes, logdir.Note{Kind: logdir.NoteAcks, Paths: []string{log.Name},
				Text: "--acks-complete was not used, because no record in these logs matches " + log.Name})
		}
		log.Complete = false
		log.IsUnmatched = true
	}
	if log := inc.Options.Acks; log != nil && log.ByTime > 0 {
		inc.Notes = append(inc.Notes, logdir.Note{Kind: logdir.NoteAcks, Paths: []string{log.Name},
			Text: "the acknowledgements in " + log.Name + " are matched by offset and timestamp. Another timestamp proves that a record was replaced, but a replacement with the same millisecond goes unseen"})
	}
}

// sampleAcks reads logs until every file is accepted. For a correct file, one log is enough.
func sampleAcks(inc *model.Inputs, ctx context.Context) (samples []*ackSample) {
	for _, f := range inc.Options.Acks.Files() {
		samples = append(samples, &ackSample{file: f, mismatches: map[string][]mismatch{}})
	}
	for p := range inc.Case.AllPartitions() {
		open := lists.Without(samples, func(s *ackSample) bool {
			return s.cleared() || len(s.file.Of(p.Name(), 0, math.MaxInt64)) == 0
		})
		if len(open) == 0 || ctx.Err() != nil {
			continue
		}
		sources, _ := replica.View(p.Listed()) // failed reads are reported when the partition is judged
		for _, source := range sources {
			if log, _, err := ReadLog(inc, ctx, source, nil); err == nil {
				for _, s := range open {
					s.compare(p.Name(), log)
				}
			}
		}
	}
	return samples
}

func (s *ackSample) compare(partition string, log *replica.Log) {
	s.hasLog = true
	acks := s.file.Of(partition, log.LogStartOffset, log.LogEndOffset)
	if len(acks) == 0 {
		return
	}
	span := replica.Span{From: acks[0].Offset, To: lists.Last(acks).Offset + 1}
	const nearMs = 1000
	matchedEpoch := int32(-1) // of the last match
	isOff := false            // a timestamp since then
	for r, err := range diff.Records(diff.LogContent{Log: log}, []replica.Span{span}) {
		if err != nil || s.cleared() {
			return
		}
		here, value := s.file.Of(partition, r.Offset, r.Offset+1), string(r.Value)
		switch {
		case len(here) == 0 || (value == "" && here[0].TimeMs == 0):
		case slices.ContainsFunc(here, func(a commitment.Ack) bool { return a.IsOf(r.Value, r.Timestamp, log.Comparable) }):
			s.same++
			s.hasOtherClock = s.hasOtherClock || (isOff && matchedEpoch == log.Epochs().At(r.Offset))
			matchedEpoch = log.Epochs().At(r.Offset)
			isOff = false
		default:
			late := here[0].TimeMs - r.Timestamp
			isLate := here[0].TimeMs != 0 && 0 < late && late < nearMs
			isOff = isOff || isLate
			lists.AppendAt(s.mismatches, partition, mismatch{r.Offset, log.Epochs().At(r.Offset)})
			if s.different++; s.first == "" {
				s.first = fmt.Sprintf("%s, offset %d", partition, r.Offset)
			}
			firstEpoch := len(log.Lineage) > 0 && log.Lineage[0].Epoch == 0 && r.Offset < log.Lineage[0].To
			isCut := here[0].TimeMs == 0 && strings.HasPrefix(value, strings.TrimRight(here[0].Value, ".…"))
			if firstEpoch || isCut {
				s.unexplained++
			}
			s.nearMisses += model.BoolToInt(isCut || isLate)
		}
	}
}

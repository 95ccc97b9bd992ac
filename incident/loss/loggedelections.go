package loss

import (
	"fmt"
	"slices"

	"kafsck/format/serverlog"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
)

// Server logs are often kept much longer than the metadata log. This file reads from them what cleanSuccession reads
// from the metadata.

// isInMetadata reports whether the metadata reach back to a leader epoch.
func isInMetadata(p *model.Partition, e int32) bool {
	return len(p.Changes) > 0 && p.Changes[0].LeaderEpoch <= e
}

// loggedElection is a line in which a broker begins to lead.
type loggedElection struct {
	*model.LogLine
	isUnclean bool
	// followsStart is set if the broker had fetched nothing since its start, and followsCrash if that start had to
	// recover the log.
	followsStart, followsCrash bool
}

// loggedElections returns those of the epochs from first to last.
func loggedElections(p *model.Partition, first, last int32) (list []loggedElection) {
	type process struct {
		end                                int64 // of its log at its start
		isLoading, recovered, isRecovering bool
	}
	brokers := map[int32]process{}
	for l := range lists.Pointers(p.ServerLines) {
		b := brokers[l.Broker]
		switch l.Kind {
		case serverlog.SegmentRecovered:
			b.isLoading = true
		case serverlog.LogLoaded:
			b = process{end: l.End, recovered: b.isLoading}
		case serverlog.FollowerStarts:
			if l.PreviousEpoch < 0 {
				b.end = l.Offset
			}
		case serverlog.LeaderRecovering:
			b.isRecovering = true
		case serverlog.LeaderStarts:
			followsStart := l.Offset == b.end || l.PreviousEpoch < 0
			if first <= l.Epoch && l.Epoch <= last {
				list = append(list, loggedElection{l, b.isRecovering, followsStart, b.recovered && l.Offset == b.end})
			}
			b.isRecovering = false
		}
		brokers[l.Broker] = b
	}
	return list
}

// loggedDoubt reports whether the server logs show that a leader after epoch e, up to epoch until, may have lacked
// committed records.
func loggedDoubt(p *model.Partition, e, until int32) bool {
	byController := slices.ContainsFunc(p.ServerLines, func(l model.LogLine) bool {
		isBetween := e < l.Epoch && l.Epoch <= until
		return l.Kind == serverlog.UncleanElection && (l.Epoch < 0 || isBetween)
	})
	return byController || slices.ContainsFunc(loggedElections(p, e+1, until), func(x loggedElection) bool {
		return x.isUnclean || (x.followsCrash && len(x.ISR) == 1)
	})
}

// loggedFailover proves that the records of epoch e from an offset on were never committed, if the server logs show an
// ordinary failover that the metadata no longer do. An unclean election leaves an ISR of one.
func loggedFailover(p *model.Partition, e int32, from int64) (commitment.Evidence, bool) {
	if e < 0 || isInMetadata(p, e) || loggedDoubt(p, e, e+1) {
		return commitment.Evidence{}, false
	}
	// A leader that restarts and keeps its epoch logs that epoch again.
	former := loggedElections(p, e, e)
	next := loggedElections(p, e+1, e+1)
	ledOn := slices.ContainsFunc(former, func(x loggedElection) bool { return x.followsCrash || x.Offset != former[0].Offset })
	if len(next) == 0 || ledOn {
		return commitment.Evidence{}, false
	}
	elected := next[0]
	wasInSync := len(elected.ISR) > 1 && elected.PreviousEpoch == e && !elected.followsStart
	if !wasInSync || elected.Offset > from {
		return commitment.Evidence{}, false
	}
	return commitment.Evidence{Kind: commitment.CleanElectionKind, Says: commitment.No, Source: elected.Source(),
		Claim: fmt.Sprintf("broker %d began epoch %d at offset %d without these records, and its ISR [%s] shows that it was elected cleanly",
			elected.Broker, elected.Epoch, elected.Offset, words.Join(elected.ISR, ", "))}, true
}

// failoverWitness applies loggedFailover to the records of copies.
type failoverWitness struct{ p *model.Partition }

func (failoverWitness) Cuts(int64, int64) []int64 { return nil }

func (w failoverWitness) Testify(piece *commitment.Piece) (commitment.Evidence, bool) {
	return loggedFailover(w.p, piece.Epoch, piece.From)
}

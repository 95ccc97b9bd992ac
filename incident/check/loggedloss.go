package check

import (
	"slices"

	"kafsck/format/serverlog"
	"kafsck/incident/finding"
	"kafsck/internal/words"
)

// LoggedLoss is what the logs of one node show of lost records. A later start that succeeds does not bring them back.
type LoggedLoss struct {
	// Truncations counts those below the high watermark, and Elections the unclean ones.
	Truncations, Elections int
	// Last explains the latest of them.
	Last FailedStart
	// isSameLeader is set if all are elections of the last leader. Otherwise Last is none of those.
	isSameLeader bool
}

func loggedLoss(files []*serverlog.File) *LoggedLoss {
	var loss LoggedLoss
	var last *serverlog.Entry
	again := reelections(files)
	loss.isSameLeader = true
	for _, f := range files {
		for _, e := range f.Events {
			switch e.Kind {
			case serverlog.TruncatedBelow:
				loss.Truncations++
			case serverlog.UncleanElection:
				loss.Elections++
			default:
				continue
			}
			// Only one of the controller's two lines about an election names the last leader.
			isSame := e.Kind == serverlog.UncleanElection && (serverlog.ElectsLastLeader(e.Detail) || (e.Epoch < 0 && again[electionOf(&e)]))
			if isSame && !loss.isSameLeader {
				continue
			}
			if last == nil || e.TimeMs >= last.TimeMs || isSame != loss.isSameLeader {
				loss.isSameLeader = isSame
				last = &serverlog.Entry{File: f.Name, Line: e.Line, TimeMs: e.TimeMs, Lines: []string{e.Text}}
			}
		}
	}
	if last == nil {
		return nil
	}
	if loss.isSameLeader {
		loss.Last.blame(lastLeaderAgain, last)
		return &loss
	}
	row := slices.IndexFunc(runningMessages, func(m Message) bool { return slices.Contains(m.Codes, finding.AckedRecordsOnlyOn) })
	loss.Last.blame(runningMessages[row], last)
	return &loss
}

type loggedElection struct {
	topicID           string
	partition, leader int32
}

func electionOf(e *serverlog.Event) loggedElection {
	return loggedElection{e.TopicID, e.Partition, e.Leader}
}

// reelections returns the elections that have given a partition back to its last leader.
func reelections(files []*serverlog.File) map[loggedElection]bool {
	found := map[loggedElection]bool{}
	for _, f := range files {
		for _, e := range f.Events {
			if e.Kind == serverlog.UncleanElection && serverlog.ElectsLastLeader(e.Detail) {
				found[electionOf(&e)] = true
			}
		}
	}
	return found
}

// Summary counts the events, and quotes the latest.
func (l *LoggedLoss) Summary() string {
	var seen []string
	if l.Truncations > 0 {
		seen = append(seen, words.Quantity(l.Truncations, "truncation")+" below the high watermark")
	}
	if l.Elections > 0 {
		seen = append(seen, words.Count(l.Elections, "message about an unclean election", "messages about unclean elections"))
	}
	text := words.If(l.isSameLeader, "the last leader was elected again, which loses records only if its machine went down", "committed records may have been lost")
	text += ". The log has " + words.List(seen)
	if ms := l.Last.entry.TimeMs; ms >= 0 {
		text += words.Plural(l.Truncations+l.Elections, ", at ", ", the last at ") + words.Time(ms)
	}
	return text + ": " + l.Last.Quote
}

package loss

import (
	"strconv"
	"strings"

	"kafsck/format/serverlog"
	"kafsck/incident/model"
	"kafsck/internal/lazy"
	"kafsck/internal/lists"
)

// truncation is what a server log says about one truncation of a replica.
type truncation struct {
	broker int32
	// [to, end) are the truncated offsets; end is -1 if it was not logged.
	to, end int64
	// mayEndLater is set if the broker may have appended records since the line that gives end.
	mayEndLater bool
	// logStart is the broker's log start offset before the truncation, or 0 if no line gives it.
	logStart int64
	// watermark is the broker's high watermark before the truncation, or -1 if unknown. The records below it were
	// committed.
	watermark int64
	// epoch and leader say whom the broker followed when it truncated. They are -1 and serverlog.NotSaid if unknown.
	epoch  int32
	leader int32
	// The truncated records were written in the epochs from oldest to newest; each is -1 if unknown. oldest comes from
	// the leader's answer to the follower, or from an epoch that this broker led. newest is the last epoch in which
	// this broker took part.
	oldest, newest int32
	// split is set if a line says that the logs diverge at the offset to. Other truncations may remove records that the
	// leader has.
	split bool
	// isAnswered is set if a line has the leader's answer. The leader then had none of the truncated epochs above oldest.
	isAnswered bool
	lines      []model.LogLine // the lines that show the truncation, in order
}

// follower is the state of one broker's replica according to the lines so far.
type follower struct {
	start        *model.LogLine // the line in which it became a follower
	answer       *model.LogLine
	below        *model.LogLine
	reset        *model.LogLine
	end          int64
	mayHaveGrown bool // since the line that gave end
	logStart     int64
	watermark    int64
	// truncatedTo is the high watermark to which it truncated when it became a follower, or -1. Kafka 0.8 to 0.10
	// always does that, and later releases do it for logs without epochs.
	truncatedTo int64
	watermarkAt *model.LogLine
	epoch       int32
	leader      int32

	// led lists the epochs that it led, in ascending order. newest is the highest epoch that it led or followed before
	// the current one.
	led    []ledEpoch
	newest int32
}

// ledEpoch is an epoch and the offset at which a broker began to lead it.
type ledEpoch struct {
	epoch int32
	start int64
}

func newFollower() *follower {
	return &follower{end: -1, watermark: -1, truncatedTo: -1, epoch: -1, leader: serverlog.NotSaid, newest: -1}
}

// forget resets the state when a new epoch or a new process begins. Only the history of epochs stays valid.
func (f *follower) forget() {
	led, newest, logStart := f.led, f.newest, f.logStart
	if f.leader != -1 { // nothing is written in an epoch without a leader
		newest = max(newest, f.epoch)
	}
	*f = *newFollower()
	f.led, f.newest, f.logStart = led, newest, logStart
}

// truncationsOf finds the truncations that brokers made because their log had diverged from the leader's. It leaves out
// truncations to the broker's own high watermark, which were routine before KIP-101. The broker fetches those offsets
// again, and no line says whether the records were the same.
func truncationsOf(lines []model.LogLine) (out []truncation) {
	brokers := map[int32]*follower{}
	for l := range lists.Pointers(lines) {
		f := brokers[l.Broker]
		if f == nil {
			f = newFollower()
			brokers[l.Broker] = f
		}
		// The line "Truncating … below high watermark" is proof by itself, because an excerpt may lack the line about
		// the truncation that it announces.
		if f.below != nil && f.endsAnnouncement(l) {
			out = append(out, f.announced())
		}
		if t, ok := f.take(l); ok {
			out = append(out, t)
		}
	}
	for _, id := range lists.SortedKeys(brokers) {
		if f := brokers[id]; f.below != nil {
			out = append(out, f.announced())
		}
	}
	return out
}

// endsAnnouncement reports whether a line ends the wait for the cut that f.below announced.
func (f *follower) endsAnnouncement(l *model.LogLine) bool {
	switch l.Kind {
	case serverlog.Truncated:
		return l.Offset != f.below.Offset
	case serverlog.LogLoaded, serverlog.LeaderStarts, serverlog.FollowerStarts, serverlog.TruncatedBelow:
		return true
	}
	return false
}

// announced returns the truncation that the line "Truncating … to offset N below high watermark H" describes.
func (f *follower) announced() truncation {
	t := f.truncationAt(f.below)
	t.watermark = f.below.HighWatermark
	t.split = true
	t.cite(f.start, f.answer, f.below)
	f.inferEpochs(&t)
	f.below = nil
	return t
}

// truncationAt returns a truncation to the offset of a line, with what is known of the follower.
func (f *follower) truncationAt(l *model.LogLine) truncation {
	t := truncation{broker: l.Broker, to: l.Offset, end: f.end, mayEndLater: f.mayHaveGrown, logStart: f.logStart, watermark: -1,
		epoch: f.epoch, leader: f.leader, oldest: -1, newest: f.newest}
	// By default, the lines on a change of role go to state-change.log. The end in server.log can then be months old.
	if f.mayHaveGrown && (f.end <= l.Offset || f.below != nil) {
		t.end = -1
	}
	return t
}

// cite adds the lines that are not nil to the evidence.
func (t *truncation) cite(lines ...*model.LogLine) {
	for _, l := range lines {
		if l != nil {
			t.lines = append(t.lines, *l)
		}
	}
}

func (f *follower) take(l *model.LogLine) (t truncation, ok bool) {
	switch l.Kind {
	case serverlog.LogLoaded:
		f.forget()
		f.end = l.End
		f.mayHaveGrown = true
		if l.From >= 0 {
			f.logStart = l.From
		}
	case serverlog.LogStartMoved:
		f.logStart = l.Offset
	case serverlog.DirRenamed: // the next replica of this name starts anew
		f.logStart = 0
	case serverlog.LeaderStarts:
		f.forget()
		f.epoch, f.leader = l.Epoch, l.Leader
		f.led = append(f.led, ledEpoch{l.Epoch, l.Offset})
	case serverlog.FollowerStarts:
		f.forget()
		f.start, f.end, f.watermark, f.epoch, f.leader = l, l.Offset, l.HighWatermark, l.Epoch, l.Leader
	case serverlog.LeaderKnown:
		if f.start == nil || l.Epoch > f.epoch {
			f.leader, f.epoch = l.Leader, l.Epoch
		}
	case serverlog.TruncationAnswer:
		f.answer = l
		f.setLeader(l.Leader)
		if strings.HasPrefix(l.Detail, "local high watermark") {
			f.truncatedTo, f.watermarkAt = l.Offset, l
		}
	case serverlog.TruncatedBelow:
		f.below = l
	case serverlog.NothingTruncated:
		f.below = nil
	case serverlog.FetchReset:
		f.setLeader(l.Leader)
		f.reset = l
	case serverlog.TruncatedFully:
		f.end, f.logStart = l.Offset, l.Offset
		f.mayHaveGrown = true
	case serverlog.Truncated:
		t, ok = f.cut(l)
		for len(f.led) > 0 && lists.Last(f.led).start >= l.Offset {
			f.led = f.led[:len(f.led)-1]
		}
		f.mayHaveGrown = f.answer == nil || !isIncomplete(f.answer)
		f.watermark = min(f.watermark, l.Offset)
		f.answer, f.below, f.reset, f.end = nil, nil, nil, l.Offset
		f.logStart = min(f.logStart, l.Offset)
	}
	return t, ok
}

func (f *follower) setLeader(leader int32) {
	if leader >= 0 {
		f.leader = leader
	}
}

// cut returns the truncation that the line "Truncating to offset N" and the lines before it describe.
func (f *follower) cut(l *model.LogLine) (truncation, bool) {
	t := f.truncationAt(l)
	switch {
	case f.below != nil && f.below.Offset == l.Offset:
		t.watermark, t.split = f.below.HighWatermark, true
		t.cite(f.start, f.answer, f.below, l)
	case f.reset != nil && f.reset.Offset == l.Offset && f.reset.Detail == "latest":
		// The leader ended below the follower's fetch offset. In that era this offset was the
		// follower's high watermark, to which it had just truncated.
		t.end = f.reset.From
		t.mayEndLater = false
		if f.truncatedTo == f.reset.From {
			t.watermark = f.truncatedTo
		}
		t.cite(f.watermarkAt, f.reset, l)
	case f.answer != nil && f.answer.Offset == l.Offset && strings.HasPrefix(f.answer.Detail, "local high watermark"):
		return t, false
	case strings.HasPrefix(l.Text, "Truncating log "):
		f.truncatedTo, f.watermarkAt = l.Offset, l
		return t, false
	default:
		t.watermark = f.watermark
		t.cite(f.start, f.answer, l)
	}
	f.inferEpochs(&t)
	return t, t.end < 0 || t.end > t.to
}

// inferEpochs bounds the epochs of the truncated records.
func (f *follower) inferEpochs(t *truncation) {
	if f.answer != nil && f.answer.Offset == t.to {
		t.oldest = answeredEpoch(f.answer.Detail)
		t.isAnswered = t.oldest >= 0
		if t.isAnswered && (isIncomplete(f.answer) || answeredEnd(f.answer.Detail) > t.to) {
			t.oldest++ // the follower has less of that epoch than the leader, or nothing, and drops all its later ones
		}
	}
	for _, x := range f.led {
		if x.start <= t.to {
			t.oldest = max(t.oldest, x.epoch)
		}
	}
}

// isIncomplete reports whether the follower asks the leader again before it fetches.
func isIncomplete(answer *model.LogLine) bool {
	return strings.Contains(answer.Text, "completed=false")
}

var answered = lazy.Regexp(`leaderEpoch=(\d+)`)

func answeredEpoch(detail string) int32 {
	if m := answered().FindStringSubmatch(detail); m != nil {
		if n, err := strconv.ParseInt(m[1], 10, 32); err == nil {
			return int32(n)
		}
	}
	return -1
}

var endOfEpoch = lazy.Regexp(`endOffset=(\d+)`)

// answeredEnd returns where the answered epoch ends in the leader's log, or -1.
func answeredEnd(detail string) int64 {
	if m := endOfEpoch().FindStringSubmatch(detail); m != nil {
		if n, err := strconv.ParseInt(m[1], 10, 64); err == nil {
			return n
		}
	}
	return -1
}

package copywindow

import (
	"fmt"
	"iter"
	"slices"
	"time"

	"kafsck/logdir"
)

const (
	// copyDuration is too short for a broker to write all its files, but long enough to copy them.
	copyDuration = 3 * time.Second
	// brokerSkew is how far the clock of a node may differ from the controller's.
	brokerSkew = time.Minute
	// producerSkew is how far a producer's clock may be ahead: the default of message.timestamp.after.max.ms.
	producerSkew = time.Hour
	// datingLogs is how many logs are read to date a node that has no metadata log.
	datingLogs = 8

	keepTimes = " (cp -p, rsync -t and tar preserve file times)"
)

// firstKafka is before Kafka's first release. Image layers and archives often date their files 1970 or 1980.
var firstKafka = time.Date(2011, time.January, 1, 0, 0, 0, 0, time.UTC)

// FileTimes decides which modification times of a node's files may be the original ones. Code that draws conclusions
// from a file's time must get it from Of. The zero value accepts no time.
type FileTimes struct {
	// WhyNone is the evidence that all the times were replaced, or "" if there is none.
	WhyNone string
	// Newest is the latest time that can be true, or zero. If copying has reset the times, it is the time of the copy.
	Newest time.Time
}

// Of returns when a file was last written, or the zero time if that is not known.
func (t FileTimes) Of(f *logdir.File) time.Time {
	if f == nil || t.WhyNone != "" || f.ModTime.Before(firstKafka) || f.ModTime.After(t.Newest) {
		return time.Time{}
	}
	return f.ModTime
}

// after reports whether a was written more than margin after b.
func (t FileTimes) after(a, b *logdir.File, margin time.Duration) bool {
	return !t.Of(b).IsZero() && t.Of(a).After(t.Of(b).Add(margin))
}

// JudgeFileTimes compares the times of a node's files with each other, with its records and with the present.
func JudgeFileTimes(n Node, now time.Time) FileTimes {
	var metadataEnd time.Time
	if n.Metadata != nil && n.Metadata.EndTimeMs > 0 {
		metadataEnd = time.UnixMilli(n.Metadata.EndTimeMs)
	}
	// The clock of this machine may be the one that is wrong.
	latest := slices.MaxFunc([]time.Time{now, metadataEnd}, time.Time.Compare).Add(longestCopy * time.Millisecond)
	var oldest, newest time.Time
	var dated, possible int
	for f := range datedFiles(n.Broker) {
		if dated++; f.ModTime.Before(firstKafka) || f.ModTime.After(latest) {
			continue
		}
		if possible++; possible == 1 || f.ModTime.Before(oldest) {
			oldest = f.ModTime
		}
		if f.ModTime.After(newest) {
			newest = f.ModTime
		}
	}
	reset := possible >= 4 && newest.Sub(oldest) < copyDuration
	switch {
	case 2*possible < dated:
		return FileTimes{WhyNone: "they are in the future, or older than Kafka" + keepTimes}
	case dated > 0 && precedesRecords(n, newest, reset):
		return FileTimes{WhyNone: "all are earlier than records in those files" + keepTimes}
	case reset:
		return FileTimes{fmt.Sprintf("all %d are within %s of each other, so copying reset them", possible, newest.Sub(oldest).Round(time.Millisecond)) + keepTimes, newest}
	case !metadataEnd.IsZero() && oldest.After(metadataEnd.Add(brokerSkew)):
		return FileTimes{"all are later than the last record of its metadata log, so copying reset them" + keepTimes, newest}
	}
	return FileTimes{Newest: newest}
}

// precedesRecords reports whether the newest file of a node is dated before its last records. Clock skew is allowed for
// unless the times look reset. A single log with later records then only shows that a producer's clock was ahead.
func precedesRecords(n Node, newest time.Time, reset bool) bool {
	later := func(ms int64, skew time.Duration) bool {
		if reset {
			skew = slack * time.Millisecond
		}
		return time.UnixMilli(ms).After(newest.Add(skew))
	}
	if n.Metadata != nil && n.Metadata.EndTimeMs > 0 {
		return later(n.Metadata.EndTimeMs, brokerSkew)
	}
	read := 0
	for _, d := range n.Broker.Dirs {
		for _, p := range d.Partitions {
			if read == datingLogs {
				break
			}
			p = p.Listed()
			s := lastSegment(p)
			if s == nil || s.Log.Size <= 0 {
				continue
			}
			last, ok, err := (&tail{dir: p, segment: s}).read()
			if !ok || err != nil {
				continue // a failed read is reported by the pass over the whole log
			}
			read++
			switch isLater := later(last.TimeMs, producerSkew); {
			case reset && isLater:
				return true
			case !reset && !isLater:
				return false
			}
		}
	}
	return !reset && read > 1
}

// datedFiles yields the regular files of a node that have a modification time. Its active segment stands for a
// deferred directory.
func datedFiles(b *logdir.Broker) iter.Seq[*logdir.File] {
	var folders []iter.Seq[*logdir.File]
	for _, d := range b.Dirs {
		folders = append(folders, d.AllFiles())
		if d.Metadata != nil {
			folders = append(folders, d.Metadata.AllFiles())
		}
		for _, p := range d.Partitions {
			if !p.IsDeferred() {
				folders = append(folders, p.AllFiles())
			} else if f := p.ActiveLog(); f != nil {
				folders = append(folders, slices.Values([]*logdir.File{f}))
			}
		}
	}
	return func(yield func(*logdir.File) bool) {
		for _, folder := range folders {
			for f := range folder {
				if f.Mode.IsRegular() && !f.ModTime.IsZero() && !yield(f) {
					return
				}
			}
		}
	}
}

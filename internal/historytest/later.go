package historytest

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// TwoMoments is one cluster that was copied twice.
type TwoMoments struct {
	Before, After           string
	TruthBefore, TruthAfter Truth
	Kafsck                  Kafsck
}

// CheckProvedLosses is the law that later copies lower no proved loss, unless they show that those records are back, were replaced
// by a later value, or were rightly removed.
func (m *TwoMoments) CheckProvedLosses() (result Result, err error) {
	first, errFirst := ask(m.Kafsck, []string{m.Before})
	both, err := ask(m.Kafsck, []string{m.Before, m.After})
	if err := errors.Join(errFirst, err); err != nil {
		return result, err
	}
	result.Intact = !first.reports(yes)
	for k, earlier := range m.TruthBefore.Partitions {
		p := m.TruthAfter.Partitions[k]
		for i, r := range earlier.Records {
			wasProved := earlier.isLost(i) && first.gradeOfCopy(p, r) == yes && first.callsLost(p.Name, r.Offset)
			if wasProved && p.Serving && p.staysLost(i) && both.grade(p, r) != yes {
				result.Violate("later/lowered", "%v of %s is a proved loss in the first copies, but not in both: %v; before: %v", r, p.Name, both, first)
				break
			}
		}
	}
	return result, nil
}

// staysLost reports whether nothing excuses a lost record. Retention and deletions remove only what the leader had.
func (p *Partition) staysLost(record int) bool {
	r := p.Records[record]
	hasLaterValue := p.Compacted && !p.isLatest(record)
	isRemoved := r.Deleted || (r.Expired && r.DroppedAt < 0)
	isBack := !r.Missing && !r.Expired
	return !hasLaterValue && !isRemoved && !isBack && !p.isServedAsEqual(record)
}

// isLatest reports whether no later record that consumers can get has the key of one.
func (p *Partition) isLatest(record int) bool {
	return !slices.ContainsFunc(p.Records[record+1:], func(later Record) bool { return later.Visible && later.Key == p.Records[record].Key })
}

// CheckHole is the law that a removed, emptied or cut segment which held a key's latest value is not ordinary. It damages one closed
// segment of orders in the later copy, by a number, and judges the two copies of that broker. No tombstone may have expired between them.
func (m *TwoMoments) CheckHole(choice int) (result Result, err error) {
	p := m.TruthAfter.Orders()
	at := choice % len(p.Brokers)
	b := p.Brokers[at]
	result.Intact = true
	segments, err := filepath.Glob(filepath.Join(m.After, b.Dir, "*.log"))
	if err != nil || !b.HasLog() || len(segments) < 2 {
		return result, err
	}
	how := []string{"removed", "emptied", "cut"}[choice/7%3]
	file := segments[choice/23%(len(segments)-1)]
	from, to, err := takeBatches(file, how)
	held := m.TruthBefore.Orders().Brokers[at].Stored
	lost := slices.IndexFunc(b.Stored, func(i int) bool {
		r := p.Records[i]
		isTaken := max(from, b.Start) <= r.Offset && r.Offset < to
		return isTaken && r.isPromised() && !r.Tombstone && p.isLatest(i) && slices.Contains(held, i)
	})
	if err != nil || lost < 0 {
		return result, err
	}
	result.Intact = false
	for _, verb := range []string{"verdict", "diff"} {
		out, err := m.Kafsck(verb, "--topic", p.Topic(), b.Root(m.Before), b.Root(m.After))
		if err != nil {
			return result, err
		}
		if headline, _, _ := strings.Cut(out.Stdout, "\n"); out.Code == 0 {
			result.Violate("hole/"+verb, "%s is %s, which held %v, the latest value of its key, but: %s", strings.TrimPrefix(file, m.After), how, p.Records[b.Stored[lost]], headline)
		}
	}
	return result, nil
}

// takeBatches removes or empties all files of a segment, or cuts it after its first batch. It returns the offsets that are gone.
func takeBatches(log, how string) (from, to int64, err error) {
	const lengthAt, lengthEnd, lastDeltaAt = 8, 12, 23
	data, err := os.ReadFile(log)
	info, errInfo := os.Stat(log)
	if err := errors.Join(err, errInfo); err != nil {
		return 0, 0, err
	}
	// With the machine's time on a file, years would lie between the copies.
	shorten := func(file string, size int) error {
		return errors.Join(os.Truncate(file, int64(size)), os.Chtimes(file, info.ModTime(), info.ModTime()))
	}
	stem := strings.TrimSuffix(log, ".log")
	from, err = strconv.ParseInt(filepath.Base(stem), 10, 64)
	var kept int
	for at := 0; at+lastDeltaAt < len(data) && data[at+lengthEnd+4] == 2; {
		to = int64(binary.BigEndian.Uint64(data[at:])) + int64(binary.BigEndian.Uint32(data[at+lastDeltaAt:])) + 1
		at += lengthEnd + int(binary.BigEndian.Uint32(data[at+lengthAt:]))
		if how == "cut" && kept == 0 {
			from, kept = to, at
		}
	}
	if how == "cut" {
		return from, to, errors.Join(err, shorten(log, kept))
	}
	for _, suffix := range []string{"log", "index", "timeindex"} {
		file := fmt.Sprint(stem, ".", suffix)
		if how == "emptied" {
			err = errors.Join(err, shorten(file, 0))
		} else {
			err = errors.Join(err, os.Remove(file))
		}
	}
	return from, to, err
}

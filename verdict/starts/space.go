package starts

import (
	"slices"

	"kafsck/internal/decision"
	"kafsck/internal/lists"
	"kafsck/verdict"
)

// The margin covers the indexes, the ends that are kept, and what the leaders write during the fetch.
const (
	marginShare = 10
	leastMargin = 8 << 20
)

// Moved returns the logs that start empty.
func (j *Judgement) Moved() []verdict.OwnLog {
	return lists.Without(j.Obstacles.Logs(decision.Refetch), func(x verdict.OwnLog) bool { return x.StaysInPlace })
}

// spaceFree has a condition for each log directory in which logs are fetched again. An answer of the cluster shows what the
// other directories have to fetch too.
func (j *Judgement) spaceFree() (list []decision.Condition) {
	byDir := map[string][]verdict.OwnLog{}
	if disk := &j.facts.Metadata.OneDisk; disk.Survey != nil {
		for dir := range disk.Free {
			byDir[dir] = nil
		}
	}
	for _, x := range j.Moved() {
		lists.AppendAt(byDir, x.LogDir, x)
	}
	for _, dir := range lists.SortedKeys(byDir) {
		c := decision.Condition{Kind: decision.SpaceFree, Partitions: Names(byDir[dir]), LogDir: dir}
		for _, x := range byDir[dir] {
			c.Bytes += x.Bytes
		}
		list = append(list, c)
	}
	return list
}

func (x *tester) spaceFree(t *Test) {
	disk := &x.facts.Metadata.OneDisk
	for _, name := range t.Partitions {
		t.leaveOpenIf(x.LeadersBytes(name) == nil)
	}
	free, isKnown := disk.Free[t.LogDir]
	if !isKnown {
		t.Result = Untested
		return
	}
	isOnDevice := func(dir string) bool { return disk.Device[dir] == disk.Device[t.LogDir] }
	t.Free = free
	for _, log := range x.Moved() {
		if x.facts.MovesToOtherDisk && isOnDevice(log.LogDir) {
			t.Free += log.Bytes
		}
	}
	for dir, bytes := range x.fetchedBytes() {
		if isOnDevice(dir) {
			t.Needed += bytes
		}
	}
	if t.Needed == 0 {
		return
	}
	t.Needed += max(t.Needed/marginShare, leastMargin)
	if t.Needed > t.Free {
		t.Result = Fails
		t.Against = t.Partitions
	}
}

// fetchedBytes returns the most that the start adds to each log directory.
func (x *tester) fetchedBytes() map[string]int64 {
	fetched := map[string]int64{}
	logs := map[string]int{}
	for dir := range x.facts.Metadata.OneDisk.Free {
		logs[dir] = 0
	}
	isPlaced := map[string]bool{}
	isMoved := map[string]bool{}
	for _, log := range x.Moved() {
		isMoved[log.Name] = true
		// KRaft puts a log back on its disk.
		if !x.facts.Metadata.ZooKeeper {
			isPlaced[log.Name] = true
			logs[log.LogDir]++
			fetched[log.LogDir] += x.bytesToFetch(log.Name, 0)
		}
	}
	for _, r := range x.facts.Case.Asked.Replicas {
		if !isMoved[r.Name] && r.State != nil {
			isPlaced[r.Name] = true
			logs[r.LogDir]++
			fetched[r.LogDir] += x.bytesToFetch(r.Name, r.Bytes)
		}
	}
	if len(x.facts.Metadata.EmptyDisks) > 0 { // the other logs go to the new disk
		return fetched
	}
	var sizes []int64
	for name, p := range x.Partitions {
		if !isPlaced[name] && x.isAssigned(p) {
			sizes = append(sizes, x.bytesToFetch(name, 0))
		}
	}
	slices.Sort(sizes)
	for dir, count := range newLogsIn(logs, len(sizes)) {
		for _, bytes := range sizes[len(sizes)-count:] {
			fetched[dir] += bytes
		}
	}
	return fetched
}

// bytesToFetch returns by how much the leader's log exceeds a size. It is 0 if that is not known.
func (x *tester) bytesToFetch(name string, own int64) int64 {
	bytes := x.LeadersBytes(name)
	if bytes == nil || !x.isAssigned(x.Partitions[name]) {
		return 0
	}
	return max(*bytes-own, 0)
}

// newLogsIn returns how many of some new logs each directory gets at most. Kafka takes the one with the fewest logs
// (LogManager.nextLogDirs).
func newLogsIn(logs map[string]int, count int) map[string]int {
	gets := map[string]int{}
	for level, placed := 0, 0; placed < count && len(logs) > 0; level++ {
		for dir, has := range logs {
			if has <= level {
				gets[dir]++
				placed++
			}
		}
	}
	return gets
}

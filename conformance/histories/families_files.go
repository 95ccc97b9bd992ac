package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/internal/historytest"
)

// The family "files" gives the asking operator each single fault of each file of a replica.

const filesFamily = "files"

// A line of a script with this verb chooses one of the two laws of this family.
const (
	lawVerb         = "law"
	servesAsLeader  = lawVerb + " same"
	destroysNothing = lawVerb + " destroyed"
)

// fileFault is one way in which one file is damaged.
type fileFault struct{ file, place, how string }

func fileFaults(hasTransactions bool) (list []fileFault) {
	ways := []string{"remove", "empty", "cut", "tear", "flip"}
	add := func(file, place string, ways ...string) {
		for _, how := range ways {
			list = append(list, fileFault{file, place, how})
		}
	}
	for _, place := range []string{"first", "middle", "newest"} {
		for _, file := range []string{".log", ".index", ".timeindex", ".snapshot"} {
			add(file, place, ways...)
		}
		if hasTransactions {
			add(".txnindex", place, ways...)
		}
		add(".log", place, "flip-header")
		add("segment", place, "remove", "empty")
	}
	add("leader-epoch-checkpoint", "only", ways...)
	add("partition.metadata", "only", ways...)
	return list
}

// filesHistory is a member of that family.
type filesHistory struct {
	fileFault
	topic string // plain, compacted or txn
	end   string // stop or kill
	// isOnLeaderToo is set if the only other replica has the same damage.
	isOnLeaderToo bool
}

func filesMembers() (all []member) {
	for _, topic := range []string{"plain", "compacted", "txn"} {
		for _, end := range []string{"stop", "kill"} {
			for _, f := range fileFaults(topic == "txn") {
				all = append(all, filesHistory{f, topic, end, false}, filesHistory{f, topic, end, true})
			}
		}
	}
	return all
}

func (h filesHistory) String() string {
	parts := []string{filesFamily, h.topic, h.end, strings.TrimPrefix(h.file, "."), h.place, h.how}
	if h.isOnLeaderToo {
		parts = append(parts, "both")
	}
	return strings.Join(parts, "-")
}

func (h filesHistory) trial(numbers uint64) *trial {
	a := authorOf(h.String(), numbers, 2)
	replicas := a.some(2)
	sick, leader := replicas[:1], replicas[2:]
	a.add("cluster 2", a.maybe(50, "elr"))
	a.add("create", replicas, "internal.segment.bytes=2048", a.maybe(50, "index.interval.bytes=256"), map[string]string{"compacted": "cleanup.policy=compact"}[h.topic])
	h.write(a, "old")
	a.add("clean all")
	for _, order := range []string{leader + "," + sick, replicas} { // The log gets three epochs.
		a.add("reassign", order)
		a.add("elect preferred")
		h.write(a, "by"+order[:1]+"-")
	}
	a.add("wait 70")
	h.write(a, "last")
	a.add("wait 6")
	a.add(h.end, sick)
	a.add("wait 10")
	damage := fmt.Sprintf("file=%s place=%s how=%s percent=%d bit=%d", h.file, h.place, h.how, a.IntN(101), a.IntN(4096))
	if h.isOnLeaderToo {
		a.add("stop", leader)
		a.add("break-file all", damage)
		a.add("start", leader)
		a.add(destroysNothing)
	} else {
		a.add("break-file", sick, damage)
		a.add("produce 3 batches=2 keys=later")
		a.add("faults 1")
		a.add(servesAsLeader)
	}
	a.add("operator", askingHabit, sick, a.maybe(50, "repair"))
	return &trial{name: h.String(), script: a.script}
}

// write adds more than a segment. No later call replaces its keys, and its transactions have other batches between them.
func (h filesHistory) write(a *author, keys string) {
	for i := range 8 + a.IntN(3) {
		kind := map[string]string{"plain": "idempotent", "compacted": "tombstone", "txn": []string{"abort", "commit", "idempotent"}[i%3]}[h.topic]
		a.add("produce", 3+a.IntN(3), fmt.Sprint("batches=", 2+a.IntN(3)), fmt.Sprint("keys=", keys, i/3, "-"), kind)
		a.add("wait 1")
	}
}

// checkOwnLaw follows the steps. With the damage on the leader too, it takes the last one, so that the law on destroyed records sees it.
func (o *operator) checkOwnLaw() error {
	switch {
	case !o.habit.asks || o.isDown(o.ownBroker()):
	case slices.Contains(o.history.Script, servesAsLeader):
		return o.wantSameAsLeader()
	case slices.Contains(o.history.Script, destroysNothing):
		return o.deleteBackupsIfDone()
	}
	return nil
}

// wantSameAsLeader is the law that the replica gives both isolation levels what its leader gives, apart from what a cleaner has removed.
func (o *operator) wantSameAsLeader() error {
	truth, err := o.truth()
	if err != nil {
		return err
	}
	readBoth := func() (both [2]historytest.Reading, err error) {
		if both[0], err = o.read("orders"); err != nil {
			return both, err
		}
		err = o.w.askKafka(request{Verb: "read-uncommitted", Topic: "orders"}, &both[1])
		return both, err
	}
	want, err := readBoth()
	if err != nil {
		return err
	}
	if err := o.play("elect preferred orders", "wait 1"); err != nil {
		return err
	}
	got, err := readBoth()
	isCleaned := func(record int) bool { return truth.Orders().Records[record].Compacted }
	for i, level := range []string{"read_committed", "read_uncommitted"} {
		own, leaders := slices.DeleteFunc(got[i].Records, isCleaned), slices.DeleteFunc(want[i].Records, isCleaned)
		switch {
		case got[i].Broker != o.ownBroker():
			o.result.Violate("same/cannot-lead", "the steps have ended, but broker %d cannot be elected", o.ownBroker())
		case !slices.Equal(own, leaders):
			o.result.Violate("same/records", "with %s, broker %d gives %d records, and its leader %d", level, o.ownBroker(), len(own), len(leaders))
		}
	}
	return err
}

// deleteBackupsIfDone does what a verdict without --quick permits.
func (o *operator) deleteBackupsIfDone() error {
	out, err := o.kafsck(fmt.Sprint("disks/broker-", o.ownBroker()), "--bootstrap-server", address, "--json")
	if err != nil {
		return err
	}
	verdicts, err := historytest.Lines[struct{ Done bool }](out, "verdict")
	if err != nil || len(verdicts) == 0 || !verdicts[0].Done {
		return err
	}
	backups, err := historytest.Lines[struct{ Path string }](out, "backup")
	if err != nil {
		return err
	}
	for _, b := range backups {
		if !filepath.IsAbs(b.Path) {
			b.Path = filepath.Join(o.desk, b.Path)
		}
		o.note("$ rm -r %s", b.Path)
		if err := os.RemoveAll(b.Path); err != nil {
			return err
		}
	}
	return nil
}

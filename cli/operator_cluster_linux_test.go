package cli

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"kafsck/broker/groupreset"
	"kafsck/format/incidentdir"
	"kafsck/incident"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/logdir"
	"kafsck/records/receipt"
	"kafsck/repair/plan"
	"kafsck/verdict/nodes"
)

// This file has what the operator does on the nodes and on the running cluster.

func (o *operator) down() []int32 { return slices.DeleteFunc(o.cluster.Brokers(), o.cluster.Runs) }

func (o *operator) start(s steps.Step) ending {
	ids := s.Brokers
	if len(ids) == 0 {
		ids = o.down()
	}
	if !o.hasStarted {
		starting := slices.Concat(ids, o.todo.Brokers(steps.Start))
		o.cluster.Kill(starting...)
		o.checkKept(starting)
		o.checkPlanAgrees(starting)
	}
	if o.endsAtStart {
		return ending{kind: reachedStart}
	}
	if !o.cluster.CanStart() {
		return limit("it cannot start these nodes")
	}
	o.note("start %v", ids)
	o.change(func() { o.cluster.Start(ids...) })
	if len(o.down()) == 0 {
		o.checkAllServe()
	}
	if o.checksEachStart {
		o.gather()
		return o.continueWith(o.resume)
	}
	return goesOn
}

// checkAllServe compares the table of nodes with a cluster that is up. The steps alone do not show a broker that is taken for
// one that still waits for the quorum, because they start nobody who holds a lock.
func (o *operator) checkAllServe() {
	c := sure(logdir.Discover([]string{o.root}, logdir.Options{}))
	defer c.Close()
	table := nodes.Of(incident.Open(c, incident.Options{Quick: true}))
	for _, n := range table {
		if n.HasReplicas && !table.SeemsToServe(n.Broker) {
			o.Errorf("broker %s serves, but its row is %+v", n.Broker.Name, n)
		}
	}
}

// checkPlanAgrees checks that kafsck repair plan starts, or holds back for a repair, the brokers that the verdict starts.
func (o *operator) checkPlanAgrees(starting []int32) {
	if !o.followsVerdict {
		return
	}
	_, planned := o.run(strings.Replace(o.resume, "kafsck ", "kafsck repair plan ", 1))
	distinct := func(ids []int32) []int32 { return slices.Compact(slices.Sorted(slices.Values(ids))) }
	got := planned.Brokers(steps.Start)
	if planned.Has(steps.Repair) { // a plan also has the actions that the verdict does not call for
		// A dead broker has no disk to hold back. It starts after its new one is formatted.
		got = distinct(slices.Concat(planned.Brokers(steps.KeepStopped), o.todo.Brokers(steps.Format)))
	}
	// If such an action is on a leader that may be running, the list ends by asking to make sure that it is down too.
	if last := lists.LastOrNil(planned); last != nil && last.Kind == steps.Keep && strings.Contains(last.Command, " --down ") {
		isAdded := func(id int32) bool { return slices.Contains(last.Brokers, id) }
		got = slices.DeleteFunc(planned.Brokers(steps.KeepStopped), isAdded)
	}
	if !slices.Equal(got, distinct(starting)) {
		o.Errorf("the verdict starts %v, and the plan %v", starting, got)
	}
}

// startUnasked starts some of the brokers that are down, and reports whether it has. No step can save what that destroys.
func (o *operator) startUnasked() bool {
	down := o.down()
	if !o.cluster.CanStart() || len(down) == 0 {
		return false
	}
	o.random.Shuffle(len(down), func(i, j int) { down[i], down[j] = down[j], down[i] })
	ids := down[:1+o.random.IntN(len(down))]
	o.note("start %v unasked", ids)
	o.change(func() { o.cluster.Start(ids...) })
	o.forgiveDestroyed()
	return true
}

func (o *operator) stop(ids []int32) ending {
	const maxStops = 3 // one after an unasked start, and two for a repair
	if len(ids) == 0 {
		ids = o.cluster.Brokers()
	}
	o.note("stop %v", ids)
	o.stops[fmt.Sprint(ids)]++
	if o.stops[fmt.Sprint(ids)] > maxStops {
		return failure("brokers are stopped again and again")
	}
	if o.hasStarted {
		o.change(func() { o.cluster.Stop(ids...) })
	} else {
		o.cluster.Kill(ids...)
	}
	return goesOn
}

// elect makes the unclean elections that a command names in its flags or in its file.
func (o *operator) elect(command string) {
	named := command + "\n"
	if _, file, hasFile := strings.Cut(command, " --path-to-json-file "); hasFile && !strings.HasPrefix(command, "echo ") {
		named = contentOf(filepath.Join(o.work, file))
	}
	o.cluster.ElectUncleanly(func(topic string, partition int32) bool {
		forms := []string{"--all-topic-partitions", fmt.Sprintf("--topic %s --partition %d\n", topic, partition), fmt.Sprintf(`{"topic":%q,"partition":%d}`, topic, partition)}
		return slices.ContainsFunc(forms, func(form string) bool { return strings.Contains(named, form) })
	})
	o.followsVerdict = false
}

// format skips a step that only comes up again because the bundles are from before it.
func (o *operator) format(id int32) {
	if o.usesBundles && slices.Contains(o.formatted, id) {
		return
	}
	o.note("format %d", id)
	o.cluster.Format(id)
	o.formatted = append(o.formatted, id)
}

// change starts or stops brokers. From then on, each node that runs holds its locks.
func (o *operator) change(brokers func()) {
	for _, lock := range o.locks {
		// Closing is not enough, because a process that a parallel test is starting may share the file.
		if err := unix.FcntlFlock(lock.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_UNLCK}); err != nil {
			o.Fatal(err)
		}
	}
	o.locks = nil
	brokers()
	down := o.down()
	for name, dirs := range nodesOf(o.T, o.root) {
		if !slices.Contains(down, int32(sure(strconv.Atoi(name)))) {
			for _, dir := range dirs {
				o.locks = append(o.locks, holdLock(o.T, dir))
			}
		}
	}
	o.hasStarted = true
	o.hasOldBundles = o.usesBundles
	clear(o.lists)
}

func (o *operator) firstInputs() string {
	if !o.usesBundles {
		return o.root
	}
	o.collectInto("bundles")
	return "bundles"
}

// newCopies returns what stands for the placeholder of the newest copies.
func (o *operator) newCopies() string {
	if !o.usesBundles {
		return o.root
	}
	return "new-bundles"
}

// gather gets new evidence. The brokers' own directories are always new.
func (o *operator) gather() {
	if !o.usesBundles {
		return
	}
	o.hasOldBundles = false
	o.formatted = nil
	if rounds := len(glob(o.T, o.work, "incident-1/evidence-*[0-9]")); rounds > 0 {
		o.collectInto(fmt.Sprint("incident-1/evidence-", rounds+1))
		return
	}
	o.collectInto(o.newCopies())
	if !slices.ContainsFunc(o.todo, func(s steps.Step) bool { return strings.Contains(s.Command, "-COPIES") }) {
		o.collectInto("bundles")
	}
}

func (o *operator) collectInto(folder string) {
	o.note("collect into %s", folder)
	folder = filepath.Join(o.work, folder)
	if err := cmp.Or(os.RemoveAll(folder), os.Mkdir(folder, 0o755)); err != nil {
		o.Fatal(err)
	}
	sources := map[string][]string{}
	for id, dirs := range nodesOf(o.T, o.root) {
		sources["broker-"+id] = dirs
	}
	for _, dir := range slices.Concat(glob(o.T, o.root, "zookeeper"), glob(o.T, o.root, "zookeeper-1")) {
		sources["zookeeper"] = []string{dir}
	}
	for name, dirs := range sources {
		runWith(o.T, []int{0, 2}, append([]string{"collect", "--out", filepath.Join(folder, name+".kafsck")}, dirs...)...)
	}
}

// restoreNothing writes the receipts of a kafsck-restore that was told to leave out every record.
func (o *operator) restoreNothing(s steps.Step) {
	if !strings.Contains(s.Command, " --execute") {
		return
	}
	path := filepath.Join(o.work, strings.Fields(s.Command)[1])
	files := []string{path}
	if incidentdir.Is(path) {
		files = slices.Concat(incidentdir.Exports(path), incidentdir.Plans(path))
	}
	for _, file := range files {
		r := receipt.Receipt{Header: receipt.Header{WrittenMs: time.Now().Add(o.clockOffset).UnixMilli(), OpenGroups: new(0)}}
		for line := range strings.Lines(contentOf(file)) {
			if strings.HasPrefix(line, `{"type":"`+receipt.ExportedPartitionType+`"`) {
				o.decline(&r, line)
			}
		}
		var plan plan.Plan
		if json.Unmarshal([]byte(contentOf(file)), &plan) == nil && plan.AfterCrash != nil {
			for _, reset := range plan.AfterCrash.Resets {
				noteGroup(&r, groupreset.ReaderOf(reset))
			}
		}
		var text bytes.Buffer
		if err := r.Write(&text); err != nil {
			o.Fatal(err)
		}
		write(o.T, file+".receipt", text.String())
		if err := incidentdir.Record(file + ".receipt"); err != nil {
			o.Fatal(err)
		}
	}
	o.note("restore %s", path)
}

// noteGroup states that the restore has dealt with a group. The fake cluster has no commit that would show its reset.
func noteGroup(r *receipt.Receipt, x groupreset.Reader) {
	position := receipt.Position{Topic: x.Topic, Partition: x.Partition, Before: x.Position, After: x.Position}
	r.Groups = append(r.Groups, receipt.Group{ID: x.Group, Kind: x.Kind, Positions: []receipt.Position{position}})
}

func (o *operator) decline(r *receipt.Receipt, line string) {
	var x receipt.ExportedPartition
	if err := json.Unmarshal([]byte(line), &x); err != nil {
		o.Fatal(err)
	}
	dash := strings.LastIndexByte(x.Partition, '-')
	p := receipt.Partition{
		Topic: x.Partition[:dash], Number: int32(sure(strconv.Atoi(x.Partition[dash+1:]))), TopicID: *cmp.Or(x.TopicID, new("")),
		LeaderEpoch: x.LeaderEpoch, Crashes: x.Crashes,
	}
	for _, loss := range x.Ranges {
		declined := map[receipt.Outcome]int64{receipt.Declined: *cmp.Or(loss.Records, new(int64))}
		p.Ranges = append(p.Ranges, receipt.Range{Loss: loss, Complete: true, Outcomes: declined})
	}
	for _, reader := range x.Groups {
		noteGroup(r, reader)
	}
	r.ClusterID = *cmp.Or(x.ClusterID, new(""))
	r.Partitions = append(r.Partitions, p)
}

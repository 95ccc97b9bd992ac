package runbook

import (
	"fmt"
	"path"
	"slices"

	"kafsck/broker"
	"kafsck/broker/kafkacmd"
	"kafsck/incident/check"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// maxRescued is the largest number of files that are rescued one by one. If more files are affected, the whole disk is
// probably about to fail.
const maxRescued = 3

// mendDisks adds the steps for failing and full disks. They change the inputs, so they come first. It adds nothing if a
// plan is ready to be applied.
func (r *runbook) mendDisks() (ends bool) {
	if r.Planned.hasWork() {
		return false
	}
	if r.rescue() {
		return true
	}
	// Freeing space moves leftover files away, so any lost records in them must be saved first.
	return !r.hasUnsaved() && r.freeSpace()
}

// rescue adds the steps that copy log directories with bad sectors to another disk. A broker must not start on the
// failing disk, and ddrescue may recover data that a repair would have to drop. Without -b 4096, ddrescue stops early on
// a disk with sectors of that size.
func (r *runbook) rescue() (ends bool) {
	failing := r.Case.Disks.Failing()
	if len(failing) == 0 {
		return false
	}
	for _, x := range failing[:min(len(failing), maxBrokerSteps)] {
		from, name := x.Dir.Origin(), x.Dir.Broker.String()
		s := r.add(steps.Copy, "rescue the disk", verdict.BrokerNamed(name), "The disk with this log directory of broker %s is failing. With the broker stopped, ", name)
		s.OnBroker = x.Dir.Collected != nil
		if len(x.Files) > maxRescued {
			s.Text += "unmount it, copy it to a healthy disk, and mount the image. DEVICE is what findmnt -T shows for the directory."
			s.Command = "ddrescue -d -b 4096 DEVICE disk.img disk.map"
			continue
		}
		s.Text += "copy the directory to NEW-DIR, a new directory on a healthy disk. cp fails on the bad sectors, and ddrescue then retries them."
		s.Command = visible.Command("cp", "-a", from+"/.", "NEW-DIR")
		for i, file := range x.Files {
			old, rescued := path.Join(from, file), path.Join("NEW-DIR", file)
			s.Command += "; " + visible.Command("ddrescue", "-d", "-b", "4096", "-r3", old, rescued, fmt.Sprintf("rescue-%s-%s-%d.map", name, path.Base(from), i+1)) +
				" && " + copyOwnerAndTime(old, rescued)
		}
	}
	s := r.add(steps.AddInput, "use the rescued copy", nil, "Run this again with the copy in place of that directory. The broker will start on the copy too.")
	switch {
	case r.hasUnsaved():
		s.Instead = []steps.Alternative{{Text: "Or first save the lost records that can be read:", Command: r.Again("export", "--lost", "--out", r.Out(lostFile))}}
	case r.Planned == nil && r.needsPlan():
		s.Instead = []steps.Alternative{{Text: "Or give up the unreadable bytes, and plan the repair from here:", Command: r.Again("repair", "plan", "--out", r.Out(planFile))}}
	}
	return true
}

func copyOwnerAndTime(from, to string) string {
	return copyOwner(from, to) + " && " + visible.Command("touch", "-r", from, to)
}

// freeSpace adds a step that runs kafsck usage on each broker that a full disk has stopped.
func (r *runbook) freeSpace() (ends bool) {
	var brokers []*logdir.Broker
	full := slices.DeleteFunc(slices.Clone(r.Case.Disks.Full), func(x check.FullDisk) bool { return !x.Stops() })
	for _, x := range full {
		brokers = lists.AppendNew(brokers, x.Dir.Broker)
	}
	if len(brokers) == 0 {
		return false
	}
	if r.Metadata.Rebuildable && r.addMetadata() { // the topics' settings decide what may be moved away
		return true
	}
	brokers = lists.Head(brokers, maxBrokerSteps) // the next list has the others, which must not count as freed
	for _, b := range brokers {
		command := []string{"kafsck", "usage", "--server-properties", "server.properties"}
		how := ", with its own server.properties, get the steps that free space."
		if r.hasAnswer() { // the operator is on that machine, and pastes each command
			command = command[:2]
			how = ", get the steps that free space. Add --server-properties with its file, or kafsck assumes Kafka's defaults."
		}
		for _, d := range b.Dirs {
			command = append(command, words.If(d.Space.Full(), d.Origin(), "LOGDIR"))
		}
		if r.CommandConfig != "" {
			command = append(command, "--command-config", r.CommandConfig)
		}
		text := " Take them without their final check, and then go on with this list."
		if r.restart.ZooKeeper || r.rebuilt() != nil { // the broker's own files do not have the topics' settings
			command, text = append(command, "METADATA"), text+" METADATA is a copy of "+words.If(r.restart.ZooKeeper, zooKeeper, kraft)+"."
		}
		s := r.add(steps.Inspect, "free space", verdict.BrokerNamed(b.String()), "On broker %s%s%s", b, how, text)
		s.Command = visible.Command(slices.Compact(command)...)
		s.OnBroker = true
	}
	var flags []string
	for _, b := range brokers {
		if b.IDKnown { // otherwise the next run would not know that the broker waits for a start
			flags = append(flags, "--freed", b.String())
		}
	}
	if r.hasAnswer() {
		r.isOnOneMachine = true
		r.list = append(r.list, GoOn(r.goOn("", flags...)))
		return true
	}
	return r.copyAndRunAgain(flags...)
}

// Room says how space can be freed on a broker that a full disk has stopped.
type Room struct {
	Broker  model.BrokerRef
	Release broker.Version
	// Unneeded is the size of the files that the current settings would delete. Move prints a script that moves them.
	Unneeded int64
	Move     string
	// Own is the size of kafsck's own backups and kept ends that may be moved.
	Own    int64
	Limits []Limit
	// Short is set if Unneeded and Limits together free too little space.
	Short bool
	// Foreign is the size of the files that are not Kafka's, if they take most of a disk.
	Foreign int64
	// Assumed is set if a full answer needs the broker's settings. Again is the command that runs again with those
	// settings.
	Assumed bool
	Again   string
	// Verdict is the command that judges the broker once it has room.
	Verdict string
}

// Limit is a retention.bytes value for a topic. Move is a command that prints a script to move away the segments above
// the limit.
type Limit struct {
	Topic        string
	Bytes, Frees int64
	Move         string
}

// ForFullBrokers returns the steps if full disks have stopped several brokers. Each needs its own settings to free space, and
// their starts depend on each other, so the steps lead to the verdict, whose command is given.
func ForFullBrokers(brokers []model.BrokerRef, command string) (list steps.List) {
	addTo(&list, steps.KeepStopped, "keep stopped", brokers, "Keep %s stopped: a start fails again, and retention frees nothing while they are down.", narrate.Brokers(brokers))
	return append(list, Repeat("Get the steps that free space on each of them, and then start them.", command))
}

// ForFullDisk returns the steps that free space on a full disk and end with the verdict on the result.
func ForFullDisk(room Room) (list steps.List) {
	who := []model.BrokerRef{room.Broker}
	move := func(command, what string) {
		s := addTo(&list, steps.Manual, "move files away", who, "Move %s to OTHER_DISK, a directory on another disk. Keep them until no partition is under-replicated, and -stray directories even then.", what)
		s.Command, s.OnBroker = command+" | sh", true
	}
	addTo(&list, steps.KeepStopped, "keep stopped", who, "Keep broker %s stopped: a start fails again, and retention frees nothing while it is down.%s",
		room.Broker.Name, words.If(len(room.Limits) > 0, " If you can enlarge its volume, do that instead of all steps but the last.", ""))
	if room.Unneeded > 0 {
		move(room.Move, words.Bytes(room.Unneeded)+" of leftovers and expired segments")
	}
	if room.Own > 0 {
		addTo(&list, steps.Manual, "move kafsck's files away", who, "Move kafsck's own files, which are named above and take %s, to another disk. Do not delete them yet.", words.Bytes(room.Own))
	}
	for _, l := range room.Limits {
		addTo(&list, steps.Setting, "limit "+l.Topic, nil, "Limit %s to %s a partition, which frees %s here and keeps the disk from filling again. Its oldest records are then deleted from all replicas, read or not. If no broker is up, or most controllers are down, do this right after the start.",
			l.Topic, words.Bytes(l.Bytes), words.Bytes(l.Frees)).Command = visible.Command(kafkacmd.SetTopic(room.Release, l.Topic, fmt.Sprint("retention.bytes=", l.Bytes))...)
		move(l.Move, "the segments of "+l.Topic+" that exceed this limit")
	}
	switch {
	case room.Assumed:
		s := addTo(&list, steps.AddInput, "add the settings", who, "Whether records may be deleted depends on settings that these inputs lack. Give the broker's server.properties. METADATA is a copy of %s or of %s.", kraft, zooKeeper)
		s.Command, s.OnBroker, s.Continues = room.Again+" METADATA", true, true
		return list
	case room.Foreign > 0:
		addTo(&list, steps.Manual, "free space", who, "Files that are not Kafka's take %s of the disk. Remove some of them, or enlarge the volume.", words.Bytes(room.Foreign))
	case room.Short:
		addTo(&list, steps.Manual, "enlarge the volume", who, "Enlarge the volume: too little can be moved away safely.")
	}
	s := addTo(&list, steps.Inspect, checkTitle, who, "Check the result before the broker starts. This prints the remaining steps.")
	s.Command = room.Verdict
	s.OnBroker = true
	s.Continues = true
	return list
}

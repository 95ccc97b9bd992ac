package runbook

import (
	"fmt"
	"path"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// This file has the steps for segments that were removed under a running broker. They come before all others, which may stop it.

const doNotStop = "DO NOT STOP"

// spareBytes is left free on the broker's disk, because it takes a full one offline and closes its files.
const spareBytes = 1 << 30

// saveOpenSegments returns the steps that save those segments, or nil if there are none.
func saveOpenSegments(s State) (list steps.List) {
	dirs := lists.Filter(s.Metadata.OpenSegments, func(x verdict.OpenSegments) bool { return x.Process.Root != "" })
	if len(dirs) == 0 {
		return nil
	}
	var brokers, appending []model.BrokerRef
	var active []string
	for _, x := range dirs {
		brokers = verdict.Union(brokers, x.Broker)
		for _, segment := range lists.Filter(x.Process.Removed, func(s logdir.RemovedSegment) bool { return s.IsActive }) {
			active = append(active, path.Dir(segment.Name))
			appending = verdict.Union(appending, x.Broker)
		}
	}
	var saves, returns steps.List
	for _, x := range dirs {
		addSaving(&saves, &returns, x)
	}
	if len(saves) > 0 {
		hold := addTo(&list, steps.KeepRunning, "keep running", brokers, "Keep %s running until a step says otherwise. Do not delay: if a partition's whole directory is gone, the broker stops by itself when it next rolls that log.", narrate.Brokers(brokers))
		hold.Why = "a stop loses the removed segments"
	}
	if len(active) > 0 {
		addTo(&list, steps.Manual, "pause the producers", nil, "Pause the producers of %s until the broker has been restarted. It appends their records to a removed file.", words.Few(active, examples))
	}
	list = append(list, saves...)
	switch {
	case len(returns) > 0:
		appending = brokers
	case len(saves) > 0: // only another run shows that the copies are complete
		return append(list, Repeat("Check the copies. This prints the remaining steps.", s.Again("")))
	}
	addTo(&list, steps.Stop, "stop "+narrate.Brokers(appending), appending, "Stop %s cleanly%s.%s", narrate.Brokers(appending),
		words.When(len(saves) > 0, ", but only if those commands have printed no error"),
		words.When(len(appending) > 1, " Partitions with replicas on no other broker are offline until the start."))
	list = append(list, returns...)
	return append(list, Repeat("Check the files before the start. Take the steps that this prints, if any, and then start the broker.", s.Again("")))
}

// addSaving adds the steps that copy the segments of one log directory. If they go to another disk, returns gets the step that
// brings them back once the stop has freed their space.
func addSaving(saves, returns *steps.List, x verdict.OpenSegments) {
	onBroker := func(list *steps.List, kind steps.Kind, title, command, format string, args ...any) {
		s := addTo(list, kind, title, []model.BrokerRef{x.Broker}, format, args...)
		s.Command = command
		s.OnBroker = true
	}
	unsaved := lists.Without(x.Process.Removed, logdir.RemovedSegment.IsSaved)
	if len(unsaved) == 0 {
		return
	}
	var bytes int64
	for _, s := range unsaved {
		bytes += s.Bytes - max(s.SavedBytes, 0)
	}
	dir := visible.Word(x.Dir)
	const asOwner = "As the user that runs Kafka, "
	if x.FreeBytes < bytes+min(bytes, spareBytes) {
		other := "OTHER_DISK/" + visible.Word("removed-"+x.Broker.Name+"-"+path.Base(x.Dir))
		onBroker(saves, steps.Inspect, "check the space", "df -h OTHER_DISK", "The broker's disk has no room for a copy. Choose a folder OTHER_DISK on another disk, with more than %s free.", words.Bytes(bytes))
		onBroker(saves, steps.Save, "save the segments", copyRemoved(x.Process, other), asOwner+"copy the removed segments there.")
		onBroker(returns, steps.Manual, "put the segments back", "cp -Rnp "+other+"/. "+dir, asOwner+"put the segments back. The stop has freed their space.")
		return
	}
	if slices.ContainsFunc(unsaved, func(s logdir.RemovedSegment) bool { return s.SavedBytes < 0 }) {
		onBroker(saves, steps.Save, "save the segments", copyRemoved(x.Process, dir), asOwner+"copy the removed segments to their old names. That takes %s of the %s that are free.",
			words.Bytes(bytes), words.Bytes(x.FreeBytes))
	}
	for _, s := range lists.Head(lists.Filter(unsaved, func(s logdir.RemovedSegment) bool { return s.SavedBytes >= 0 }), maxBrokerSteps) {
		file := visible.Word(path.Join(x.Dir, s.Name))
		command := fmt.Sprintf(`n=$(wc -c < %[2]s) && head -c "$n" %[1]s | cmp - %[2]s && tail -c +$((n + 1)) %[1]s >> %[2]s`, s.Link, file)
		onBroker(saves, steps.Save, "save the segments", command, asOwner+"append what the copy of %s lacks.", s.Name)
	}
}

// copyRemoved returns the command that copies them into a folder, and replaces no file. It reads the links when it runs, because the
// broker uses their numbers again.
func copyRemoved(p logdir.Process, folder string) string {
	const loop = `for f in /proc/%[1]d/fd/*; do n=$(readlink "$f"); case $n in %[2]s/*/*.log' (deleted)') ` +
		`n=%[3]s/${n#%[2]s/}; n=${n%% *}; mkdir -p "${n%%/*}" && { test -e "$n" || cp -p "$f" "$n"; };; esac; done`
	return fmt.Sprintf(loop, p.ID, visible.Word(p.Root), folder)
}

// withUnreadProcesses warns of a stop if a running broker lacks segments, and its open files could not be read.
func withUnreadProcesses(s State, list steps.List) steps.List {
	var brokers []model.BrokerRef
	for _, x := range s.Metadata.OpenSegments {
		if slices.Contains(s.Case.LackSegments, x.Broker) {
			brokers = verdict.Union(brokers, x.Broker)
		}
	}
	if len(brokers) == 0 {
		return list
	}
	var hold steps.List
	addTo(&hold, steps.KeepRunning, "keep running", brokers, "Do not stop %s yet. If segments were removed since its start, its process still has them open, and kafsck could not read its open files. "+
		"Run this again on its machine, as root or as the user that runs Kafka.", narrate.Brokers(brokers))
	at := slices.IndexFunc(list, func(s steps.Step) bool { return s.Kind != steps.KeepStopped })
	if at < 0 {
		at = len(list)
	}
	return slices.Insert(list, at, hold...)
}

// BeforeCollect returns the warning of kafsck collect, whose bundle lacks such segments.
func BeforeCollect(paths []string) string {
	return doNotStop + " this broker yet: segments were removed, and only its process still has them. The bundle lacks them. To save them, run: " + OnPaths(paths...)("")
}

package runbook

import (
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/words"
	"kafsck/verdict/narrate"
)

// openFolder adds the step that makes the incident's folder, if records are in danger or the later steps have to remember
// something. Whoever gives the progress as flags needs the folder only for the records.
func (r *runbook) openFolder(later steps.List) {
	unkept := r.unkept()
	// A list with a repair ends before the export of deleted topics and the closing check.
	hidesWork := later.Has(steps.Repair) && !r.waitsForEvidence() && (r.needsClosing() || len(r.deletedByUsers()) > 0)
	remembers := later.Has(steps.Save, steps.Close) || r.exportsLater || hidesWork
	needsFolder := (remembers && !r.givesFlags()) || r.FolderExists
	switch {
	case len(unkept)+len(r.stoppedLeaders(later)) == 0 && !needsFolder:
	case r.NewFolder != "":
		r.addOpening(unkept)
	case len(unkept) > 0:
		var partitions []string
		for _, x := range unkept {
			partitions = append(partitions, x.Partition)
		}
		r.add(steps.Keep, "keep copies", holdersOf(unkept), "Keep a copy of the files of %s on %s, because they have records that some replica lacks.", words.Few(lists.Distinct(partitions), 3), narrate.Brokers(holdersOf(unkept)))
	}
}

func (r *runbook) addOpening(unkept []model.RecordRange) {
	text := "Keep the evidence in a folder for this incident."
	if r.FolderExists {
		text = "Go on with the incident of this cluster that is still open."
	} else if len(unkept) > 0 {
		text = "Keep the evidence, and the records that some replica lacks, in a folder for this incident."
	}
	s := r.add(steps.Keep, "keep the evidence", holdersOf(unkept), "%s", text)
	s.Command = r.Again("", append([]string{"--keep", r.NewFolder}, Progress{Exports: r.Exports}.Flags()...)...)
	s.Continues = !r.electsBest()
	if r.electsBest() { // the folder's own steps keep the present leaders
		s.Text += " Then go on with this list."
	} else if !r.FolderExists && r.mustAskWhoRuns() {
		s.Asks = whoRunsTitle
	}
}

// leaveClosedFolder replaces the steps if the directories of a closed incident show a new fault. Its folder would keep
// neither records nor answers.
func (r *runbook) leaveClosedFolder() (ends bool) {
	f := r.Folder
	if !f.Outside || len(f.ClosedOn) == 0 || !IsOpen(r.list) {
		return false
	}
	r.list = nil
	s := r.add(steps.Inspect, "begin a new incident", nil, "This incident is closed, and its folder takes nothing more. Get the steps for the present fault.")
	s.Command = OnPaths(f.ClosedOn...)("")
	s.Continues = true
	return true
}

package runbook

import (
	"kafsck/incident/model"
	"kafsck/internal/steps"
	"kafsck/internal/words"
)

// newInputs is the place for newer copies or bundles, if no broker has started since the inputs were taken.
func (r *facts) newInputs() steps.Evidence {
	if !r.Folder.isOnDisk() {
		return steps.Evidence{UnlessOriginals: true}
	}
	return r.newEvidence()
}

// newEvidence is the place for the inputs that are to be compared with the present ones.
func (r *facts) newEvidence() steps.Evidence {
	return steps.Evidence{Folder: r.Folder.NextEvidence, UnlessOriginals: r.Folder.Outside && r.Folder.isOnDisk()}
}

// askFor returns the sentence that asks for new evidence.
func askFor(e steps.Evidence) string {
	if e.Folder == "" {
		return "If the inputs are copies or bundles, replace them with new ones."
	}
	return words.If(e.UnlessOriginals, "Unless the inputs are the brokers' own directories, put", "Put") +
		" new bundles or copies of all nodes into a new folder, " + e.Folder + "."
}

// addCopy adds the step that takes new evidence.
func (r *runbook) addCopy(title string, brokers []model.BrokerRef, e steps.Evidence) *steps.Step {
	s := r.add(steps.Copy, title, brokers, "%s", askFor(e))
	s.Evidence = &e
	return s
}

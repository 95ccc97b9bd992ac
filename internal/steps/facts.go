package steps

// This file has the facts with which a program can take a step that has no command.

// Finding identifies the finding that a step corrects.
type Finding struct {
	Code      string `json:"code"`
	Partition string `json:"partition,omitempty"`
	// From and To are its offsets, if it has any.
	From *int64 `json:"from,omitempty"`
	To   *int64 `json:"to,omitempty"`
	// Unrepairable means that no plan can correct it, even after a person has decided.
	Unrepairable bool `json:"unrepairable,omitempty"`
}

// Evidence says where new copies or bundles of all nodes go.
type Evidence struct {
	// Folder is a new folder. If it is empty, they replace the inputs.
	Folder string `json:"folder,omitempty"`
	// UnlessOriginals means that none are needed if the inputs are the brokers' own directories.
	UnlessOriginals bool `json:"unlessOriginals,omitempty"`
}

// Event is something that Kafka does by itself after a while. The values appear in JSON.
type Event string

// The events that a step can wait for.
const (
	Shutdown Event = "shutdown" // the brokers of the step before it are down
	Removal  Event = "removal"  // the broker has removed the directory of the step's finding
	CatchUp  Event = "catch-up" // the broker has fetched more
)

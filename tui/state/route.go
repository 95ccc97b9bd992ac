package state

import (
	"kafsck/format/internaltopic"
	"kafsck/incident/model"
	"kafsck/tui/ui"
)

// ScreenName is a screen that can be opened from anywhere, by the command of the same name.
type ScreenName string

// The screens that have a name.
const (
	ToPartition ScreenName = "partition"
	ToDiff      ScreenName = "diff"
	ToLoss      ScreenName = "loss"
	ToLeader    ScreenName = "leader"
	ToStart     ScreenName = "start"
	ToHistory   ScreenName = "history"
	ToTxns      ScreenName = "txns"
	ToFindings  ScreenName = "findings"
	ToMetadata  ScreenName = "metadata"
	ToSegments  ScreenName = "segments"
	ToGroups    ScreenName = "groups"
)

// The routes between families of screens that cannot import each other. A partition is given by its index, -1 meaning all.
type (
	// ScreenRoute leads to a named screen, which may start with a certain copy.
	ScreenRoute struct {
		Screen    ScreenName
		Partition int
		Copy      *model.Copy
		Brokers   [2]string // names of the brokers to compare
		// Log and Offset, if set, name a record to compare with the leader's; see CopyNamed.
		Log    string
		Offset *int64
	}
	// OffsetRoute leads to the batch that holds an offset, or to the list of records there. For the
	// list, an offset of -1 means the start of the log.
	OffsetRoute struct {
		Partition *model.Partition
		Copy      *model.Copy
		Offset    int64
		Records   bool
	}
)

func (ScreenRoute) IsRoute() {}
func (OffsetRoute) IsRoute() {}

// Predictor is a screen whose content depends on Session.Kafka.
type Predictor interface{ Predicts() }

// The keys about records are the same on every screen that has them.
var (
	FindKeyBinding  = ui.Binding{Keys: []string{"f"}, Intent: ui.FindKey, Help: "find the records with a key", Hint: "find key"}
	SaveLostBinding = ui.Binding{Keys: []string{"e"}, Intent: ui.SaveRecords, Help: "save the lost records, to a new file", Hint: "save lost"}
)

// The keys about the entire cluster work on every screen.
var (
	VerdictBinding  = ui.Binding{Keys: []string{"v"}, Intent: "verdict", Help: "the verdict and its steps"}
	GroupsBinding   = ui.Binding{Keys: []string{"U"}, Intent: ui.Intent(ToGroups), Help: "consumer groups, with their positions", Route: ScreenRoute{Screen: ToGroups, Partition: -1}}
	TxnsBinding     = ui.Binding{Keys: []string{"T"}, Intent: ui.Intent(ToTxns), Help: "transactions, in all partitions", Route: ScreenRoute{Screen: ToTxns, Partition: -1}}
	MetadataBinding = ui.Binding{Keys: []string{"M"}, Intent: ui.Intent(ToMetadata), Help: "who led each partition, from the metadata", Route: ScreenRoute{Screen: ToMetadata, Partition: -1}}
)

// SummaryKeys returns the key of the screen that sums up what one of Kafka's own topics is about. Other topics have none.
func SummaryKeys(topic string) []ui.Binding {
	switch topic {
	case internaltopic.ConsumerOffsets.String():
		return []ui.Binding{GroupsBinding.WithHint("groups")}
	case internaltopic.TransactionState.String():
		return []ui.Binding{TxnsBinding.WithHint("transactions")}
	}
	return nil
}

// linkKeys gives each screen of a partition the same key everywhere.
var linkKeys = map[ScreenName]ui.Binding{
	ToDiff:     {Keys: []string{"d"}, Help: "two replicas side by side", Hint: "diff"},
	ToLoss:     {Keys: []string{"L"}, Help: "loss and its evidence", Hint: "loss"},
	ToLeader:   {Keys: []string{"C"}, Help: "candidate leaders", Hint: "leaders"},
	ToStart:    {Keys: []string{"S"}, Help: "next start of its brokers", Hint: "next start"},
	ToHistory:  {Keys: []string{"H"}, Help: "history of leaders and ISR", Hint: "history"},
	ToTxns:     {Keys: []string{"T"}, Help: "transactions"},
	ToFindings: {Keys: []string{"i"}, Help: "findings of this partition", Hint: "findings"},
}

// Links returns the keys that open other screens of this partition. selected may be nil.
func (a *Subject) Links(selected *model.Copy, screens ...ScreenName) (out []ui.Binding) {
	for _, name := range screens {
		b := linkKeys[name]
		b.Intent, b.Route = ui.Intent(name), ScreenRoute{Screen: name, Partition: a.Index, Copy: selected}
		out = append(out, b)
	}
	return out
}

// SaveLost returns the key that saves the partition's lost records, if a copy has some.
func (a *Subject) SaveLost() []ui.Binding {
	if a.Result == nil || a.Session.NoLostRecords(a.Session.ScopeOf(a.Index)) != nil {
		return nil
	}
	return []ui.Binding{SaveLostBinding}
}

package report

import (
	"io"
	"slices"

	"kafsck/batch"
	"kafsck/broker"
	"kafsck/check"
	"kafsck/incident"
	"kafsck/internal/answer/dumprecord"
	"kafsck/internal/answer/runbook"
	"kafsck/internal/answer/throttle"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/steps"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/kraft"
	"kafsck/logdir"
	"kafsck/report/clients"
	"kafsck/report/diagnosis"
	"kafsck/report/dumptext"
	"kafsck/report/election"
	"kafsck/report/inventory"
	"kafsck/report/page"
	"kafsck/report/repairs"
	"kafsck/report/restart"
	"kafsck/report/timeline"
)

// Escape makes text safe for a terminal: see visible.Escape.
func Escape(s string) string { return visible.Escape(s) }

// ShellWord quotes a word for a shell: see visible.Word.
func ShellWord(s string) string { return visible.Word(s) }

// Command joins words to a command line that can be pasted into a shell.
func Command(parts ...string) string { return visible.Command(parts...) }

// Duration formats a time rounded to two units: "12 d 3 h", "5 h 50 min", "42 s".
func Duration(seconds float64) string { return words.Duration(seconds) }

// Matters reports whether a divergence is more than a normal state of a healthy cluster, or of
// disks copied one after the other.
func Matters(d *incident.Divergence) bool { return verdict.Matters(d) }

// AllLose reports whether there is no leader and every replica among the inputs would lose records.
func AllLose(x *incident.Partition) bool { return verdict.AllLose(x) }

// EligibleElsewhere returns the brokers that may be elected cleanly but are not among the inputs.
func EligibleElsewhere(x *incident.Partition) []int32 { return verdict.EligibleElsewhere(x) }

// Takes reports whether loading a log at a start cuts it.
func Takes(sp *broker.StartedPartition) bool { return verdict.LoadCuts(sp) }

// TakesValue reports whether a start removes data from a partition directory, or leads to a loss
// once the broker follows or a leader is elected.
func TakesValue(ps *incident.PartitionStart) bool {
	return (verdict.DirectoryEffects(ps) &^ verdict.StartFails).Findings()
}

// LostRecords reports whether an unclean election of the history lost records, or may have.
func LostRecords(p *incident.PartitionHistory) bool {
	return slices.ContainsFunc(p.Unclean, func(u incident.UncleanElection) bool {
		return slices.ContainsFunc(u.Losses, func(l incident.Loss) bool { return l.Counts() })
	})
}

type (
	Applied           = repairs.Applied
	Carving           = repairs.Carving
	Catchups          = restart.Catchups
	Check             = diagnosis.Check
	Decoded           = dumptext.Decoded
	Demo              = inventory.Demo
	Diff              = diagnosis.Diff
	Dump              = dumptext.Dump
	DumpFile          = dumptext.DumpFile
	DumpIndex         = dumptext.DumpIndex
	DumpRecord        = dumptext.DumpRecord
	DumpSnapshot      = dumptext.DumpSnapshot
	DumpSummary       = dumptext.DumpSummary
	DumpTextOptions   = dumptext.DumpTextOptions
	EntryFlaw         = dumptext.EntryFlaw
	Epochs            = diagnosis.Epochs
	Export            = inventory.Export
	ExportSkipped     = inventory.ExportSkipped
	ExportedAgainst   = inventory.ExportedAgainst
	ExportedPartition = inventory.ExportedPartition
	ExportedRange     = inventory.ExportedRange
	Finished          = clients.Finished
	Groups            = clients.Groups
	History           = timeline.History
	InputFile         = inventory.InputFile
	Kafka             = dumptext.Kafka
	KafkaDecoder      = dumptext.KafkaDecoder
	KafkaOptions      = dumptext.KafkaOptions
	KafkaParser       = dumptext.KafkaParser
	Leaders           = election.Leaders
	Level             = page.Level
	Listing           = inventory.Listing
	Losses            = diagnosis.Losses
	OtherGrades       = inventory.OtherGrades
	Paths             = page.Paths
	PlanForks         = repairs.PlanForks
	RepairPlan        = repairs.RepairPlan
	RepairedEpochs    = repairs.RepairedEpochs
	RepairedFile      = page.RepairedFile
	Salvage           = repairs.Salvage
	Scope             = page.Scope
	Starts            = restart.Starts
	ThrottleCommand   = throttle.Command
	Timeline          = timeline.Timeline
	Triage            = diagnosis.Triage
	Txns              = clients.Txns
	ValueFormat       = dumptext.ValueFormat
	Verified          = inventory.Verified
)

const (
	DefaultDecoder = dumptext.DefaultDecoder
	IntegerDecoder = dumptext.IntegerDecoder
	LevelBatches   = page.LevelBatches
	LevelFiles     = page.LevelFiles
	LevelRecords   = page.LevelRecords
	LongDecoder    = dumptext.LongDecoder
	MaxFinished    = clients.MaxFinished
	MaxSkipped     = inventory.MaxSkipped
	StringDecoder  = dumptext.StringDecoder
	ValueAuto      = dumptext.ValueAuto
	ValueBase64    = dumptext.ValueBase64
	ValueHex       = dumptext.ValueHex
	ValueSchema    = dumptext.ValueSchema
	ValueRedacted  = dumptext.ValueRedacted
	ValueText      = dumptext.ValueText
)

var (
	KafkaDecoders = dumptext.KafkaDecoders
	ValueFormats  = dumptext.ValueFormats
)

// DecodedControl returns the content of a control record.
func DecodedControl(c *batch.Control) *Decoded { return dumprecord.DecodedControl(c) }

// DecodedMetadata returns the content of a metadata record. undecoded says that its fields are unknown.
func DecodedMetadata(kind string, rec *kraft.Record, undecoded bool) *Decoded {
	return dumprecord.DecodedMetadata(kind, rec, undecoded)
}

// Explain prints the full description of a finding code.
func Explain(w io.Writer, c check.Code) error { return diagnosis.Explain(w, c) }

// ListCodes prints each code with its severities and the first sentence of its description.
func ListCodes(w io.Writer, codes []check.Code) error { return diagnosis.ListCodes(w, codes) }

// ManifestWritten says where a new list is and how to verify it.
func ManifestWritten(w io.Writer, name string, files, bytes int64, leftOut int, args []string) error {
	return inventory.ManifestWritten(w, name, files, bytes, leftOut, args)
}

// MixedClusters says which brokers belong to which cluster, or returns "" if there is only one.
func MixedClusters(all []*logdir.Broker) string { return page.MixedClusters(all) }

// NewDumpText returns a Dump that prints text for people.
func NewDumpText(w io.Writer, opt DumpTextOptions) Dump { return dumptext.NewDumpText(w, opt) }

// NewKafka returns a writer of kafka-dump-log's lines. Call Flush at the end.
func NewKafka(w io.Writer, opt KafkaOptions) *Kafka { return dumptext.NewKafka(w, opt) }

// ThrottleCommands returns the commands that set and remove a throttle on a release.
func ThrottleCommands(p *incident.CatchupPlan, v broker.Version) []ThrottleCommand {
	return throttle.Commands(p, v)
}

// Steps returns the steps that remain after a verb that has checked the inputs without changing anything.
func Steps(p *Paths, s *Scope, verb string) steps.List {
	return page.Answer(p, s, runbook.Question{Verb: verb}).Steps
}

// PredictedSteps is Steps after the starts have been predicted.
func PredictedSteps(p *Paths, s *Scope, starts []*incident.BrokerStart, effects verdict.StartEffects) steps.List {
	return page.Answer(p, s, runbook.Question{Verb: "predict start", Prediction: &runbook.Prediction{Starts: starts, Effects: effects}}).Steps
}

// Script returns a shell script with Kafka's own commands for the aborts and the planned resets.
func Script(p *Paths, s *Scope) string { return runbook.Script(page.State(p, s, "")) }

// HasRecordsToSave reports whether some copy has lost records that no repair restores.
func HasRecordsToSave(_ *Paths, s *Scope) bool { return len(page.SoFar(s).Restart.ToSave) > 0 }

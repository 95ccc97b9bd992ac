// Package statement holds what the operator says about the inputs, such as which brokers were down. The command line and
// the folder of an incident both fill one List. A new statement takes one row of Table.
package statement

import (
	"slices"

	"kafsck/incident"
)

// Flag is the name of the flag that makes a statement.
type Flag string

// The flags that some code asks for by name.
const (
	Broker           Flag = "broker"
	Leader           Flag = "leader"
	Partition        Flag = "partition"
	Topic            Flag = "topic"
	Down             Flag = "down"
	Dead             Flag = "dead"
	Running          Flag = "running"
	Stopped          Flag = "stopped"
	MinISR           Flag = "min-isr"
	ServerProperties Flag = "server-properties"
	Acks             Flag = "acks"
	ServerLog        Flag = "server-log"
	Known            Flag = "known"
	Saved            Flag = "saved"
	Applied          Flag = "applied"
	AcceptLoss       Flag = "accept-loss"
	Disputed         Flag = "disputed"
	KeepLimit        Flag = "keep-limit"
	Quick            Flag = "quick"
	AcksComplete     Flag = "acks-complete"
	ServerLogZone    Flag = "server-log-zone"
	MaxTimeout       Flag = "max-transaction-timeout"
	Kafka            Flag = "kafka"
	CommandConfig    Flag = "command-config"
	Bootstrap        Flag = "bootstrap-server"
	RemoteSegments   Flag = "remote-segments"
	Manifest         Flag = "manifest"
	Before           Flag = "before"
)

// Form is the kind of value that a flag takes.
type Form int

// The forms. All but One and Switch can be repeated.
const (
	One Form = iota
	Switch
	Several
	BrokerIDs
	Files
)

// Lifetime says how long the folder of an incident applies a statement.
type Lifetime int

// The lifetimes, shortest first.
const (
	// ThisCommand means that the folder does not keep the statement. The printed commands repeat it.
	ThisCommand Lifetime = iota
	// ThisEvidence means that it holds only for the inputs on which it was made.
	ThisEvidence
	UntilAnyBrokerStarts
	UntilItsBrokerStarts
	UntilClosed
)

// Row describes one flag.
type Row struct {
	Flag     Flag
	Form     Form
	Lifetime Lifetime
	// OnlyFromVerdict is set if the flag asks "what if" in other verbs, so that the folder does not keep it from them.
	OnlyFromVerdict bool
	// Portable is set if the flag holds on another host too.
	Portable bool
	// Option puts a statement into the options of an analysis. It is nil if each verb reads the flag in its own way.
	Option func(*incident.Options, Statement)
}

// Table lists the flags that a further command needs for the same answer, in the order in which they are printed.
var Table = []Row{
	{Flag: Broker, Form: Several},
	{Flag: Leader, Form: Several, Lifetime: UntilAnyBrokerStarts, OnlyFromVerdict: true, Portable: true},
	{Flag: Partition, Form: Several, Portable: true},
	{Flag: Topic, Form: Several, Portable: true},
	{Flag: Down, Form: BrokerIDs, Lifetime: UntilItsBrokerStarts, Option: func(o *incident.Options, s Statement) { s.addBrokerTo(&o.Down) }},
	{Flag: Dead, Form: BrokerIDs, Lifetime: UntilItsBrokerStarts, Portable: true, Option: func(o *incident.Options, s Statement) { s.addBrokerTo(&o.Dead) }},
	{Flag: "freed", Form: BrokerIDs, Lifetime: UntilItsBrokerStarts, Option: func(o *incident.Options, s Statement) { s.addBrokerTo(&o.Freed) }},
	{Flag: "new-disk", Form: BrokerIDs, Lifetime: UntilItsBrokerStarts, Option: func(o *incident.Options, s Statement) { s.addBrokerTo(&o.NewDisks) }},
	{Flag: "gone", Form: Several, Lifetime: UntilClosed, Portable: true, Option: func(o *incident.Options, s Statement) { o.Gone = append(o.Gone, s.Value) }},
	{Flag: MinISR, Lifetime: UntilClosed, Portable: true},
	{Flag: ServerProperties, Form: Files, Lifetime: UntilClosed},
	{Flag: Acks, Form: Files, Lifetime: UntilAnyBrokerStarts},
	{Flag: Known, Form: Files, Lifetime: UntilClosed},
	{Flag: ServerLogZone, Lifetime: UntilAnyBrokerStarts},
	{Flag: MaxTimeout, Lifetime: UntilClosed},
	{Flag: Kafka, Lifetime: UntilClosed, OnlyFromVerdict: true, Portable: true},
	{Flag: Bootstrap},
	{Flag: CommandConfig, Lifetime: UntilClosed},
	{Flag: "prefer"},
	{Flag: RemoteSegments, Form: Several},
	{Flag: Manifest},
	{Flag: Saved, Form: Files, Lifetime: UntilClosed},
	{Flag: Applied, Form: Files, Lifetime: UntilClosed},
	{Flag: Running, Form: BrokerIDs, Lifetime: ThisEvidence, Option: func(o *incident.Options, s Statement) { s.addBrokerTo(&o.Running) }},
	{Flag: Before, Form: Files},
	{Flag: AcceptLoss, Form: Several, Lifetime: UntilClosed},
	{Flag: "retired-id", Form: Several, Lifetime: UntilClosed, Option: func(o *incident.Options, s Statement) { o.RetiredIDs = append(o.RetiredIDs, s.Value) }},
	{Flag: Disputed, Form: Several, Lifetime: UntilClosed, Portable: true, Option: func(o *incident.Options, s Statement) { o.Disputed = append(o.Disputed, s.Value) }},
	{Flag: KeepLimit, Lifetime: UntilClosed},
	{Flag: AcksComplete, Form: Switch, Lifetime: UntilAnyBrokerStarts},
	{Flag: "no-outage", Form: Switch, Lifetime: UntilAnyBrokerStarts, Option: func(o *incident.Options, s Statement) { o.NoOutage = s.Value == On }},
	{Flag: Stopped, Form: Switch, Lifetime: UntilAnyBrokerStarts, Option: func(o *incident.Options, s Statement) { o.Stopped = s.Value == On }},
	{Flag: Quick, Form: Switch, Lifetime: UntilClosed, OnlyFromVerdict: true},
	{Flag: ServerLog, Form: Files, Lifetime: UntilAnyBrokerStarts},
}

// On is the value of a Switch that is set.
const On = "true"

// Row returns the row of a flag. A flag that Table lacks holds only for its command.
func (f Flag) Row() Row {
	if at := slices.IndexFunc(Table, func(r Row) bool { return r.Flag == f }); at >= 0 {
		return Table[at]
	}
	return Row{Flag: f}
}

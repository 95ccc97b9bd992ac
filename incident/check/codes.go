package check

import (
	"cmp"
	"slices"
	"strings"

	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/logdir"
)

// Scope says how much must be seen to raise a code.
type Scope string

// The scopes, from the narrowest to the widest.
const (
	ScopeSegment Scope = "segment" // one .log or a file beside it
	ScopeReplica Scope = "replica" // one partition directory
	ScopeLogDir  Scope = "log dir" // the files of one log directory
	ScopeBroker  Scope = "broker"  // all log directories of a broker
	ScopeCase    Scope = "case"    // all inputs of one run
)

// Code describes one kind of finding. Its texts are for people; `kafsck explain` and docs/reference/findings.md print
// them.
type Code struct {
	Code       finding.Code
	Scope      Scope
	Severities []finding.Severity // in ascending order; When says which one applies
	When       string             // "" with a single severity
	// Normal is set if healthy brokers cause this finding too. The verdict then leaves it out as long as it is only a
	// note.
	Normal bool
	// Plan is the lowest severity for which `kafsck repair plan` has an action, provided that the inputs prove one.
	// Note means that it has none, or only with --all.
	Plan    finding.Severity
	Meaning string // what is the case
	How     string // how that happens
	Kafka   string // what Kafka 4.3.1 does
	Do      string // what to do
	// Traits are the properties that other packages act on.
	Traits Traits
	// WhyNotRepaired is the reason that a plan gives for leaving the finding, unless it knows a better one.
	WhyNotRepaired string
	// DoByHand replaces Do in a plan that leaves the finding. It must repeat every warning of Do.
	DoByHand string
}

// Codes returns every code that any part of kafsck raises, sorted by scope, then
// in the order of the table.
func Codes() []Code {
	return slices.Concat(segmentCodes, recordCodes, producerCodes, logCodes, indexCodes, replicaCodes, comparisonCodes, logDirCodes, dirCodes, caseCodes, zooKeeperFileCodes, agreementCodes)
}

var byCode = func() map[finding.Code]Code {
	m := map[finding.Code]Code{}
	for _, c := range Codes() {
		m[c.Code] = c
	}
	return m
}()

// Lookup finds the table's entry of a code.
func Lookup(code finding.Code) (Code, bool) {
	c, ok := byCode[code]
	return c, ok
}

// Planned reports whether `kafsck repair plan` may have an action for a finding. The metadata log comes
// from the quorum, never from a repair.
func Planned(f *finding.Finding) bool {
	c := byCode[f.Code]
	smallFile := f.Code == finding.EpochFileMalformed || f.Code == finding.PartitionMetadataMalformed || f.Code == finding.QuorumState
	if strings.Contains("/"+f.At.File, "/"+logdir.MetadataDir+"/") && !smallFile {
		return false
	}
	return !f.Unrepairable && c.Plan > finding.Note && f.Severity >= c.Plan
}

// NeedsSegmentChange reports whether the repair of a finding edits, renames or removes .log files.
func NeedsSegmentChange(code finding.Code) bool {
	return Has(code, Tail|LogEdit) || code == finding.InterruptedSwap || code == finding.PartialRename
}

// Near returns the codes that a mistyped one may mean, best first, at most five:
// those that contain it, then those within a few edits, then those that share a
// word with it.
func Near(word string) (out []finding.Code) {
	word = strings.ToLower(strings.NewReplacer("_", "-", " ", "-").Replace(word))
	type near struct {
		code     finding.Code
		distance int
	}
	var list []near
	for _, c := range Codes() {
		name := string(c.Code)
		d := Edits(word, name)
		switch {
		case len(word) >= 3 && strings.Contains(name, word):
			d = 0
		case d > max(2, len(word)/3) && sharesWord(word, name):
			d += 50
		case d > max(2, len(word)/3):
			continue
		}
		list = append(list, near{c.Code, d})
	}
	lists.SortStableBy(list, func(n near) int { return n.distance })
	for _, n := range lists.Head(list, 5) {
		out = append(out, n.code)
	}
	return out
}

// sharesWord reports whether two names have a distinctive word in common.
func sharesWord(a, b string) bool {
	for _, w := range strings.Split(a, "-") {
		if len(w) >= 4 && w != "file" && slices.Contains(strings.Split(b, "-"), w) {
			return true
		}
	}
	return false
}

// Edits is the Levenshtein distance of two words.
func Edits(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		left := row[0]
		row[0] = i + 1
		for j := range len(b) {
			cost := left
			if a[i] != b[j] {
				cost++
			}
			left = row[j+1]
			row[j+1] = min(cost, row[j]+1, left+1)
		}
	}
	return row[len(b)]
}

// severities shortens the rows of the table.
// inScope gives the scope to those codes of a table that do not name their own.
func inScope(scope Scope, table []Code) []Code {
	for i := range table {
		table[i].Scope = cmp.Or(table[i].Scope, scope)
	}
	return table
}

func severities(s ...finding.Severity) []finding.Severity { return s }

const (
	note    = finding.Note
	warning = finding.Warning
	damage  = finding.Damage
	loss    = finding.Loss
)

// IfCloned is the advice for a disk that has another broker's partitions under a new id.
const IfCloned = "If the broker that the disk was cloned from still has its own, do not give the clone that id, because no two brokers can share one. " +
	"To add a broker, give it an empty, newly formatted directory, and move partitions to it with kafka-reassign-partitions.sh."

// Texts that several rows share.
const (
	metadataFromQuorum = "the node must fetch the cluster metadata from the quorum; kafsck does not edit it"
	noDonor            = "no other replica among the inputs has the missing offsets and also matches the batches before and after them"
	writtenThisWay     = "the batch has a valid CRC, so it was written this way"
	chooseCopy         = "you must choose which replica to keep; export the records first"

	moreCopies = "kafsck salvage can combine intact records from all copies, including .deleted files and leftover directories. " +
		"If you have another copy of the partition, add it to the PATHs and plan again."
	saveAround = "Save the records around the damage (kafsck dump --records) before this broker starts after an unclean shutdown. " +
		"kafsck diff shows what the other replicas have at these offsets."
	idOutside = "All partitions of a topic have the same topic id. Add another partition of the topic, or a controller's directory, to the PATHs and plan again."
)

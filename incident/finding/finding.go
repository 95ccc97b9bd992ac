package finding

import (
	"fmt"
	"slices"
)

// Code names one kind of finding: stable, kebab-case, documented in
// docs/reference/findings.md.
type Code string

// Severity orders findings by what they mean to the owner of the data.
type Severity uint8

// The severities, from harmless to worst.
const (
	Note    Severity = iota // explained, harmless
	Warning                 // worth a look; nothing is wrong yet
	Damage                  // bytes or metadata are wrong; clients may get wrong answers or a broker will not start
	Loss                    // records are gone, or the next start will drop them
)

var severityNames = [...]string{"note", "warning", "damage", "loss"}

// String returns the name used in text, JSON and --fail-on.
func (s Severity) String() string {
	if int(s) < len(severityNames) {
		return severityNames[s]
	}
	return fmt.Sprintf("severity(%d)", uint8(s))
}

// ParseSeverity is the inverse of String.
func ParseSeverity(name string) (Severity, bool) {
	for i, n := range severityNames {
		if n == name {
			return Severity(i), true
		}
	}
	return 0, false
}

// Location says where a finding lies. Unknown numbers are -1, unknown names are
// empty.
type Location struct {
	Partition string // "t-0"
	TopicID   string // Kafka's text form
	Broker    string // "1", or a folder's name when the id is unknown
	File      string // relative to the PATH given
	Position  int64  // byte
	Length    int64  // bytes
	From, To  int64  // offsets [From, To)
	Epoch     int32
}

// Evidence supports a finding.
type Evidence struct {
	Claim string
	Want  string
	Got   string
	// Place is what Claim is about. Its File is empty for a statement about the finding as a whole.
	Place Place
}

// Range is the offsets [From, To).
type Range struct{ From, To int64 }

// Place is where a fact is. Unknown numbers are -1.
type Place struct {
	File     string // relative to the PATH given
	Position int64  // byte
	Length   int64  // bytes
	From, To int64  // offsets [From, To)
}

// InFile is the place of a fact about a whole file or directory.
func InFile(file string) Place { return Place{File: file, Position: -1, Length: -1, From: -1, To: -1} }

// About makes evidence whose claim begins with the path of a file or directory and goes on with the format.
func About(file, format string, args ...any) Evidence {
	return Evidence{Claim: file + fmt.Sprintf(format, args...), Place: InFile(file)}
}

// Finding is one judged fact, possibly standing for many of one cause.
type Finding struct {
	Code     Code
	Severity Severity
	At       Location
	Count    int // how many facts of this cause; at least 1
	// Records is the number of records at stake, for the codes that count them; otherwise 0.
	Records int64
	Summary string
	// Keys are the first keys of those records. No sentence has them, so that each output can decide whether to print them.
	Keys     []string `cbor:",omitempty"`
	Evidence []Evidence
	// Ranges are the offsets of the facts that are known, in the order of the evidence; it may be cut
	// short, and is empty where the facts have none.
	Ranges []Range
	// Places are where the facts are, those that are known, where they are more than the evidence tells
	// of; else empty.
	Places []Place
	// Files are the files that hold the facts, where there may be others than At.File. Evidence only has
	// examples, so a repair must go by this list.
	Files []string
	Kafka string // what Kafka does here, where that is more exact than what the code's entry says; else ""
	Next  string // the next command or act
	// Content has the lines of the file that the operator has to write, if the inputs show some of them.
	Content []string `cbor:",omitempty"`
	// ByHand replaces Next in a plan that leaves the finding. It is set where a rule's own Next mentions a plan.
	ByHand string
	// Listed: the gap list of the salvage that made this log names it, so that no plan mends it.
	Listed bool
	// Unrepairable: the inputs lack what a repair of it needs, so no plan is worth suggesting.
	Unrepairable bool
	// HarmsStart marks the exception among the findings that usually need nothing before a start, such as a damaged index that
	// a tiered log would upload.
	HarmsStart bool `cbor:",omitempty"`
}

// AddFile adds a file to Files unless it is there.
func (f *Finding) AddFile(file string) {
	if !slices.Contains(f.Files, file) {
		f.Files = append(f.Files, file)
	}
}

// AddClaim adds evidence that is only a sentence.
func (f *Finding) AddClaim(format string, args ...any) {
	f.Evidence = append(f.Evidence, Evidence{Claim: fmt.Sprintf(format, args...)})
}

// AddAbout adds the evidence that About makes.
func (f *Finding) AddAbout(file, format string, args ...any) {
	f.Evidence = append(f.Evidence, About(file, format, args...))
}

// Concerns reports whether one of the facts is in the file.
func (f *Finding) Concerns(file string) bool {
	return f.At.File == file || slices.Contains(f.Files, file)
}

// WarnsOfOtherCluster reports whether the finding says that another cluster has written a log, and is more than a note.
func (f Finding) WarnsOfOtherCluster() bool { return f.Code == LogOfOtherCluster && f.Severity > Note }

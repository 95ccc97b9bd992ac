package page

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"kafsck/commitment"
	"kafsck/diff"
	"kafsck/finding"
	"kafsck/incident"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/logdir"
	"kafsck/manifest"
	"kafsck/replica"
)

// Scope counts what was looked at and what was found, for the last line of every
// output.
type Scope struct {
	Brokers, Partitions, Replicas, Segments int
	Batches, Bytes, BytesVerified           int64

	Controllers int // how many of Brokers are dedicated controllers
	// Quorum says what to do if the controllers' metadata, which the inputs lack, are gone; else "".
	Quorum string

	Findings    [finding.Loss + 1]int // facts by severity
	Divergences int                   // those that matter
	Behind      int                   // followers that have not fetched everything: normal
	Losses      map[commitment.Grade]int
	Known       verdict.Known // what --known lists, which is in no other count
	NotJudged   int           // partitions of which it cannot be told
	Errors      int
	// MetadataLogs are directories of the cluster's metadata that were read; no count has them.
	MetadataLogs int
	// Manifest is the list that the inputs agreed with, nil where none was given.
	Manifest *manifest.Citation
	// HotCopies are the brokers that were copied while they ran.
	HotCopies []incident.HotCopy
	// Bundles says how far the bundles among the inputs reach; "" without any.
	Bundles string

	WithoutMetadata int            // partitions without cluster metadata
	Guessed         int            // partitions whose leader is a guess
	Compared        int            // partitions of which at least two live directories were read
	Absent          map[int32]bool // brokers with replicas by the metadata whose disks are not among the inputs

	wait verdict.Wait
}

// Add counts a partition. absent are the brokers that have a replica of it by
// the metadata and none among the inputs.
func (s *Scope) Add(p *incident.Partition, absent []int32) {
	s.Partitions++
	s.Known.Add(p)
	s.wait.Add(verdict.WaitOf(p))
	live := 0
	for _, c := range p.Copies {
		if !IsSetAside(c.State) {
			s.Replicas++
		}
		switch {
		case c.Err != nil: // what could be read of it
			s.Segments += c.Fragments.Segments
			s.Batches += c.Fragments.Batches
			s.Bytes += c.Fragments.Bytes
			s.BytesVerified += c.Fragments.BytesVerified
		case c.Log != nil:
			s.Segments += len(c.Log.Segments)
			s.Batches += c.Log.Batches
			s.Bytes += c.Log.Bytes
			s.BytesVerified += c.Log.BytesVerified
		}
	}
	for _, c := range p.Copies {
		if c.State == replica.Live && c.Err == nil {
			live++
		}
	}
	if live > 1 && !p.Ruling.Removed {
		s.Compared++
	}
	s.AddFindings(p.Findings)
	for i := range p.Divergences {
		switch d := &p.Divergences[i]; {
		case verdict.Matters(d):
			s.Divergences++
		case d.Kind == diff.Behind:
			s.Behind++
		}
	}
	if s.Losses == nil {
		s.Losses = map[commitment.Grade]int{}
	}
	for i := range p.Losses {
		s.Losses[p.Losses[i].Committed]++
	}
	if !p.Ruling.Judged {
		s.NotJudged++
	}
	if p.Ruling.Guess {
		s.Guessed++
	}
	if p.Cluster.State == nil {
		s.WithoutMetadata++
	}
	for _, id := range absent {
		if s.Absent == nil {
			s.Absent = map[int32]bool{}
		}
		s.Absent[id] = true
	}
	s.Errors += len(p.Errors)
}

// AddFindings counts findings.
func (s *Scope) AddFindings(list []finding.Finding) {
	for i := range list {
		s.Findings[list[i].Severity] += list[i].Count
	}
}

// CheckedLine states the scope.
func CheckedLine(s *Scope) string { return ScopeLine(s, ScopeProse(s)) }

// ScopeLine states the scope in a verb's own words.
func ScopeLine(s *Scope, prose string) string {
	lines := Wrap("", prose)
	if s.Bundles != "" {
		lines = append(Wrap("", s.Bundles), lines...)
	}
	if hot := verdict.HotCopy(s.HotCopies); hot != "" {
		lines = append(Wrap("", visible.Escape(hot)), lines...)
	}
	return strings.Join(append(KnownLines(&s.Known), lines...), "\n")
}

// ScopeProse counts what was checked and cites the manifest.
func ScopeProse(s *Scope) string { return "Checked: " + s.counted() + ManifestClause(s) }

// ListedLine is CheckedLine for a verb that only lists.
func ListedLine(s *Scope) string { return ScopeLine(s, "Listed: "+s.counted()+ManifestClause(s)) }

// ManifestClause is the clause about the manifest, "" without one.
func ManifestClause(s *Scope) string {
	if s.Manifest == nil {
		return ""
	}
	return "; " + Citation(s.Manifest)
}

// CountNodes counts the nodes among the inputs, and notes how far they reach.
func (s *Scope) CountNodes(inc *incident.Incident) {
	s.Brokers, s.Controllers, s.Bundles = len(inc.Case.Brokers), 0, verdict.BundleScope(inc.Case)
	for _, cl := range inc.Clusters {
		s.Quorum = cmp.Or(s.Quorum, cl.AbsentQuorum)
		for _, b := range cl.Brokers {
			if cl.IsDedicatedController(b) {
				s.Controllers++
			}
		}
	}
}

// Nodes states the number of brokers, or of nodes if dedicated controllers are among them.
func Nodes(s *Scope) string {
	if s.Controllers > 0 {
		return words.Count(s.Brokers, "node", "nodes")
	}
	return words.Count(s.Brokers, "broker", "brokers")
}

func (s *Scope) counted() string {
	line := fmt.Sprintf("%s, %s, %s, %s, %s, %s", Nodes(s), words.Count(s.Partitions, "partition", "partitions"),
		words.Count(s.Replicas, "replica", "replicas"), words.Count(s.Segments, "segment", "segments"), words.Count(s.Batches, "batch", "batches"), words.Count(s.Bytes, "byte", "bytes"))
	switch rest := s.Bytes - s.BytesVerified; {
	case s.Batches == 0 && s.Partitions == 0 && s.MetadataLogs > 0:
		return line + "; beside these " + words.Count(s.MetadataLogs, "copy of the metadata log", "copies of the metadata log")
	case s.Batches == 0:
		return line
	case rest == 0:
		return line + " (every CRC checked)"
	default:
		return line + fmt.Sprintf(" (every CRC checked; %s not part of any batch)", words.Count(rest, "byte is", "bytes are"))
	}
}

// OkWord opens the line of a prediction that found nothing wrong. It is no plain OK while an
// input was not read, or a missing disk may forbid a start.
func OkWord(s *Scope) string {
	if s.Errors > 0 || s.Wait().Doubts() {
		return "OK?"
	}
	return "OK"
}

// UnreadHeadline is the first line of a prediction or plan that lacks some of its inputs.
func UnreadHeadline(s *Scope, result string) []string {
	if s.Errors == 0 {
		return nil
	}
	return Wrap("NOT READ ", words.Count(s.Errors, "input", "inputs")+", which may change this "+result)
}

// LimitLines states what the inputs do not allow kafsck to see.
func LimitLines(s *Scope) []string {
	var out []string
	if s.WithoutMetadata > 0 {
		line := "Without cluster metadata (__cluster_metadata-0) a loss that left no copy cannot be seen"
		if s.Guessed > 0 {
			line += ", and leaders are guesses"
		}
		out = append(out, Wrap("", line+".")...)
	}
	if len(s.Absent) > 0 {
		ids := slices.Sorted(maps.Keys(s.Absent))
		out = append(out, Wrap("", "Not among these inputs: the replicas on "+BrokerIDs(ids)+".")...)
	}
	return append(out, QuorumLines(s)...)
}

// LaterElectionLines qualifies an all-clear. A stopped broker's metadata end where it stopped, so an
// absent broker may have been elected since.
func LaterElectionLines(s *Scope) []string {
	if len(s.Absent) == 0 || s.Controllers > 0 {
		return nil
	}
	return Wrap("ONLY IF ", "no leader was elected after these brokers' metadata end. Before you start a stopped broker, add the disks of "+
		BrokerIDs(slices.Sorted(maps.Keys(s.Absent)))+" or a controller's current metadata.")
}

// QuorumLines warns that the inputs do not show whether the controllers still have their metadata.
func QuorumLines(s *Scope) []string {
	if s.Quorum == "" {
		return nil
	}
	return Wrap("", s.Quorum)
}

// HotCopyLines says what follows for a verb if brokers were copied while they ran. The line that
// states the scope names them.
func HotCopyLines(s *Scope, consequence string) []string {
	if len(s.HotCopies) == 0 {
		return nil
	}
	return Wrap("HOT COPY ", consequence)
}

// Citation identifies a manifest by name and checksum.
func Citation(c *manifest.Citation) string {
	return fmt.Sprintf("%s as listed in %s (its SHA-256: %s)", words.Count(c.Files, "file", "files"), visible.Escape(c.File), visible.Escape(c.SHA256))
}

// ScopeHeight is the number of lines to reserve for the line that says what was checked.
const ScopeHeight = 4

// EvidenceNotes returns the notes that bear on the evidence for a loss.
func EvidenceNotes(notes []logdir.Note) []string {
	var out []string
	for _, n := range notes {
		if n.Kind == logdir.NoteServerLog || n.Kind == logdir.NoteGroupCommit || n.Kind == logdir.NoteRepaired {
			out = append(out, visible.Escape(n.Text))
		}
	}
	return out
}

// IsSetAside distinguishes files set aside within a directory from whole directories.
func IsSetAside(s replica.State) bool {
	switch s {
	case replica.Deleted, replica.Swap, replica.Replaced, replica.Cleaned:
		return true
	}
	return false
}

package closing

import (
	"slices"

	"kafsck/format/bundle"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/incident/txns"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/logdir"
	"kafsck/records/receipt"
	"kafsck/verdict/keep"
)

// Fate says what has become of a record that the new log does not have at its old offset.
type Fate string

// The fates. Only Missing keeps an incident open.
const (
	Restored   Fate = "restored"
	Superseded Fate = "superseded"
	Aborted    Fate = "aborted"
	Expired    Fate = "expired"
	Accepted   Fate = "accepted"
	Reproduced Fate = "reproduced" // a pipeline writes it again from its input
	Declined   Fate = "declined"   // the operator had the restore leave it out
	Missing    Fate = "missing"
)

// Doubt says what the check has not seen of records that it counts as accounted for. The values appear in JSON.
type Doubt string

// The doubts.
const (
	UnprovedCommit   Doubt = "commit"            // the outcome of a transaction after which its producer has committed in another fork
	UnprovedDeletion Doubt = "deleted"           // the tombstone or marker that a replica seems to have missed
	RemoteOutcome    Doubt = "remote"            // the marker that now ends a transaction whose records are only in the remote tier
	NotReproduced    Doubt = "reproduced"        // the output that a pipeline was expected to write again
	ApplicationState Doubt = "application-state" // the stores of an application whose changelog lost the records
	OnlyInReceipt    Doubt = "restored"          // the records or leader epochs at the offsets that a receipt names
	InOtherTopic     Doubt = "other-topic"       // the topic of another name to which they were sent
	NoNewerValue     Doubt = "superseded"        // the newer values because of which a restore left them out
	ExpiredSince     Doubt = "expired"           // the restored records, which retention has deleted since
)

// Doubts lists all doubts, the most serious first.
var Doubts = []Doubt{UnprovedCommit, UnprovedDeletion, RemoteOutcome, NotReproduced, ApplicationState, OnlyInReceipt, InOtherTopic, NoNewerValue, ExpiredSince}

// Result is the outcome of the closing check.
type Result struct {
	Fates map[Fate]int64
	// FatesByTopic splits Fates.
	FatesByTopic map[string]map[Fate]int64
	// Onset is that of the first evidence. PriorFates and PriorVanished are what Fates and Vanished leave out because it
	// is from before that. Missing records are always in Fates.
	Onset         model.Onset
	PriorFates    map[Fate]int64
	PriorVanished []string
	// AcceptedUncommitted counts the accepted records that were never committed.
	AcceptedUncommitted int64
	// Unverified counts by topic the records of Fates about which a doubt remains.
	Unverified map[Doubt]map[string]int64
	// Gaps are the ranges with missing records.
	Gaps []Gap
	// Unproved are the transactions whose records consumers do not get, although no file proves their abort.
	Unproved []OpenTransaction
	// Unsaved are their records, and the values that a replica gives up without proof of their deletion. It leaves out those
	// that an export has, that were given up, and that no evidence holds.
	Unsaved []Gap
	// Uncollected are further such records, which the leaders have and their bundles lack.
	Uncollected []Uncollected
	// NotBack are the topics of the first evidence that the cluster does not have.
	NotBack []string
	// Vanished are the topics that were deleted before any evidence had their records.
	Vanished []string
	// Unchecked are the partitions whose new leader is not among the inputs or could not be read.
	Unchecked []string
	// Open are the transactions that began before the first evidence was taken, and have not ended.
	Open []OpenTransaction
	// Undone are the deletions of records that the earlier evidence proves, and that a new leader has forgotten. They keep no
	// incident open.
	Undone []UndoneDeletion
	// Revived are the deleted keys that some replica had kept, and that have a value on a replica again or still.
	Revived []model.Revived
	// Skipping are the groups that have skipped records after a loss, or may have. It is empty once a restore has judged
	// the groups, and keeps no incident open.
	Skipping []receipt.Group
	// Stranded are the positions that are still beyond the end of a log that lost records.
	Stranded []StrandedGroup
	// Outdated is set if a receipt lists offsets that the new logs do not reach, and those may be older than the restore.
	Outdated bool
	// Errors are the failed reads of the first evidence.
	Errors []logdir.PathError

	// commits are the transactions that only a coordinator or another partition shows as committed.
	commits map[[2]string][]txns.UnmarkedPart
}

// Commits returns the transactions of a partition that were committed although it has no marker for them.
func (r *Result) Commits(p *model.Partition) []txns.UnmarkedPart {
	return r.commits[[2]string{p.Name, p.TopicID}]
}

// Gap is a range of the first evidence that has missing records.
type Gap struct {
	keep.Piece
	Partition *model.Partition
	// Evidence is the index of the first evidence that has the range.
	Evidence int
	Records  int64
	// Committed and Uncommitted count those of the records that the verdict on that evidence graded so.
	Committed, Uncommitted int64
	// Outcomes are those that the receipts give to some records of the same ranges.
	Outcomes []receipt.Outcome
	// LostAgain is set if a receipt lists some of the records as restored.
	LostAgain bool
	// Producer is set if the records are in the new log, where an abort hides them although they were committed.
	Producer *int64
	// Gone is set if the topic was deleted, even if another one has its name.
	Gone bool
	// Unsearched is set if a bundle lacks the hashes that would show the records at other offsets.
	Unsearched bool
}

// Grade says whether the missing records were committed.
func (g *Gap) Grade() commitment.Grade {
	switch {
	case g.Producer != nil || g.Committed == g.Records:
		return commitment.Yes
	case g.Uncommitted == g.Records:
		return commitment.No
	}
	return commitment.Unknown
}

// HasRecords reports whether an export can read some records of a gap. Bundles keep the end of a range first.
func (g *Gap) HasRecords() bool {
	return g.Producer != nil || slices.ContainsFunc(keep.Sources(g.Partition), func(c *model.Copy) bool {
		holds := len(keep.Intact(g.Partition, c).Lacks(g.To-1, g.To, g.Epoch)) == 0
		return holds && c.Log.Lacks(g.To-1, g.To, bundle.Records) == nil
	})
}

// StrandedGroup is a group that will skip new records of a partition unless it is reset.
type StrandedGroup struct {
	Group     string `json:"group"`
	Partition string `json:"partition"`
}

// StrandedGroups returns the names of the groups in Stranded.
func (r *Result) StrandedGroups() (names []string) {
	for _, s := range r.Stranded {
		names = append(names, s.Group)
	}
	return lists.Distinct(names)
}

// OpenTransaction is a transaction without a marker of its own in the new log.
type OpenTransaction struct {
	Topic     string
	Partition int32
	First     int64
}

// Fails reports whether a record or a topic is missing.
func (r *Result) Fails() bool { return len(r.Gaps)+len(r.NotBack) > 0 }

// IsPremature reports whether records may be missing only because the new inputs are from before their restore.
func (r *Result) IsPremature() bool { return r.Outdated && r.Fails() }

// Incomplete reports whether the check leaves a question open.
func (r *Result) Incomplete() bool { return len(r.Unchecked)+len(r.Open)+len(r.Errors) > 0 }

// Passes reports whether nothing is missing, open, back after its deletion or still to be exported.
func (r *Result) Passes() bool {
	return !r.Fails() && !r.Incomplete() && len(r.Unsaved)+len(r.Revived) == 0
}

// RevivedKeys counts the keys of Revived.
func (r *Result) RevivedKeys() (n int64) {
	for _, x := range r.Revived {
		n += spans.Length(x.Values())
	}
	return n
}

// Topics returns the topics with missing records and their number.
func (r *Result) Topics() map[string]int64 {
	topics := map[string]int64{}
	for _, name := range r.NotBack {
		topics[name] = 0
	}
	for _, g := range r.Gaps {
		topics[g.Partition.Topic] += g.Records
	}
	return topics
}

// RecordsIn adds up the records of some gaps.
func RecordsIn(gaps []Gap) (n int64) {
	for _, g := range gaps {
		n += g.Records
	}
	return n
}

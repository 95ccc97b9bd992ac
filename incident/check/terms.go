package check

import (
	"slices"

	"kafsck/internal/lists"
)

// LookupTerm explains a term that appears in results but is not a finding: a kind of difference between replicas, a
// cause of a loss, or a reason why a segment stays on the disk.
func LookupTerm(name string) (Code, bool) {
	return lists.Find(slices.Concat(terms, usageTerms), func(c Code) bool { return string(c.Code) == name })
}

const saveFirst = "Keep the brokers that hold the records stopped until kafsck export --lost has saved them."

var terms = inScope(ScopeCase, []Code{
	{Code: "behind", Severities: severities(note),
		Meaning: "A follower's log ends before the leader's, and is otherwise the same.",
		How:     "The follower was stopped, was slow, or was copied first.",
		Kafka:   "The follower fetches the rest.",
		Do:      "Nothing."},
	{Code: "leader-behind", Severities: severities(loss),
		Meaning: "The leader's log ends before another replica's, in the same leader epoch.",
		How:     "The leader lost the end of its log: its machine lost power, or its disk was restored from a backup.",
		Kafka:   "The other replica truncates to the leader's end when it next follows that leader.",
		Do:      "Keep the brokers stopped and run kafsck on their directories; it prints the next command."},
	{Code: "epoch-fork", Severities: severities(warning, damage, loss), When: "loss if the leader lacks committed records",
		Meaning: "Two replicas have different records at the same offsets, written under different leaders.",
		How:     "A replica became leader without the end of the previous leader's log, and wrote new records there.",
		Kafka:   "The follower truncates to the point where the logs diverge, and fetches the leader's records.",
		Do:      "kafsck loss says whether committed records are affected. " + saveFirst},
	{Code: "content-fork", Severities: severities(warning, damage, loss), When: "loss if the leader lacks committed records",
		Meaning: "Two replicas have different records at the same offsets, and no leader epochs explain why.",
		How:     "The logs diverged while they used a message format without leader epochs.",
		Kafka:   "Kafka does not notice. Consumers read different records after a change of leader.",
		Do:      saveFirst + " Then kafsck repair plan truncates the follower."},
	{Code: "same-epoch-conflict", Severities: severities(damage),
		Meaning: "Two replicas have different batches at the same offsets in the same leader epoch.",
		How:     "A directory was edited or restored, or belongs to an earlier topic of the same name.",
		Kafka:   "Kafka does not notice. Consumers read different records after a change of leader.",
		Do:      "Compare them with kafsck diff, and save both sides with kafsck export before you replace one."},
	{Code: "missing-range", Severities: severities(damage, loss), When: "loss if the leader lacks the offsets",
		Meaning: "One replica has a gap in its offsets, where another has records.",
		How:     "A segment was removed by hand, or lost by the file system.",
		Kafka:   "Kafka never fills a gap. Consumers skip it while that replica leads.",
		Do:      "kafsck repair plan copies the batches from the other replica."},
	{Code: "log-start", Severities: severities(warning, damage), When: "damage if the later replica has no segment of those records left",
		Meaning: "One replica begins later than another, and neither lag nor retention explains that.",
		How:     "A crash or a repair has undone a deletion of records on one replica, or the other one was started with a wrong log start.",
		Kafka:   "Once the later replica leads, the others delete those records too.",
		Do:      "Find out whether a client had deleted those records. The steps of the verdict have a command for either answer."},
	{Code: "damaged", Severities: severities(damage),
		Meaning: "One replica has bytes that cannot be read, where another has records.",
		How:     "A fault of the disk, the memory or the copy.",
		Kafka:   "Consumers and followers fail at these bytes while that replica leads. A recovery truncates the log there.",
		Do:      "kafsck repair plan copies the batches from the other replica."},
	{Code: "damage", Severities: severities(loss),
		Meaning: "Records are lost because their bytes cannot be read in the leader's log.",
		How:     "A fault of the disk, the memory or the copy.",
		Kafka:   "Consumers and followers fail at these bytes. A recovery truncates the log there.",
		Do:      "kafsck repair plan copies the batches from another replica, if one has them."},
	{Code: "record-loss", Severities: severities(loss),
		Meaning: "In a compacted topic, one replica has the latest value of a key, and another has only an older value or none.",
		How:     "Compaction removed the value because a newer one existed, and a truncation then removed the newer one.",
		Kafka:   "Kafka does not notice. The key disappears, or goes back to an older value, when that replica leads.",
		Do:      "Write the key's value again; kafsck diff names the key and its offset."},
	{Code: "compaction", Severities: severities(note),
		Meaning: "Two replicas of a compacted topic differ only in which old values they still have.",
		How:     "Each broker cleans its own log, at its own time.",
		Kafka:   "The latest value of every key is the same on both.",
		Do:      "Nothing."},
	{Code: "unclean-election", Severities: severities(loss),
		Meaning: "Records are lost because a replica that was not in sync became leader.",
		How:     "No in-sync replica was available, and unclean elections were enabled or an operator asked for one.",
		Kafka:   "The replicas that have the records truncate them when they follow the new leader.",
		Do:      saveFirst},
	{Code: "not-replicated", Severities: severities(note, loss), When: "a note if the records were never committed",
		Meaning: "The next leader was elected before it had fetched these records.",
		How:     "The previous leader stopped with records that its followers did not have yet.",
		Kafka:   "The previous leader truncates them when it returns. An acks=all producer got no acknowledgement for them.",
		Do:      "If producers use acks=1, save the records with kafsck export --lost."},
	{Code: "crash", Severities: severities(loss),
		Meaning: "All in-sync replicas crashed, and records that they had not flushed are missing.",
		How:     "A power cut, or a failure of the machines.",
		Kafka:   "Kafka may elect the shortest replica, and the others truncate to its end.",
		Do:      "Before any broker starts, use kafsck repair plan to extend every replica to match the longest one."},
})

package explain

import (
	"strings"

	"kafsck/verdict"
)

// startHeadlines takes the headlines of predict start from the table that prints them.
func startHeadlines() group {
	g := group{name: "headline of kafsck predict start"}
	for effect := verdict.StartFails; effect != 0; effect <<= 1 {
		if meaning := effect.Meaning(); meaning != "" {
			g.entries = append(g.entries, entry{effect.Word(), strings.ToUpper(meaning[:1]) + meaning[1:] + "."})
		}
	}
	g.entries = append(g.entries, entry{"LOADS", "The broker's own logs load without a loss, but the steps have work to do before it may start."})
	return g
}

// brokerGroups are the codes of kafsck predict and kafsck usage.
var brokerGroups = []group{
	startHeadlines(),
	{"outcome of a start", "broker.Outcome", []entry{
		{"ok", "The broker loads the log."},
		{"log-dir-offline", "The broker takes the log directory offline. A broker with only one log directory stops. If a high watermark is not a number, the broker keeps running, but serves no replica of that directory."},
		{"broker-aborts", "The broker fails to start."},
		{"stray", "The broker renames the directory to -stray and does not serve it."},
		{"deleted", "The broker deletes this -delete directory."},
	}},
	{"what a starting broker does to a file", "broker.Act", []entry{
		{"truncate", "It truncates the .log immediately."},
		{"delete", "It deletes the file immediately."},
		{"rename", "It gives a .swap file its final name."},
		{"mark-deleted", "It renames the file to .deleted, and removes it after file.delete.delay.ms."},
		{"recover-segment", "It reads every batch of the segment and rebuilds its indexes."},
		{"rebuild-index", "It rebuilds a missing or invalid .index."},
		{"create-timeindex", "It creates an empty .timeindex, which it fills only if it recovers the segment."},
		{"rebuild-txnindex", "It rebuilds an invalid .txnindex."},
		{"write-snapshot", "It writes a producer snapshot."},
		{"delete-snapshot", "It deletes a producer snapshot."},
		{"rewrite-epochs", "It rewrites leader-epoch-checkpoint."},
		{"split", "It splits a segment whose offsets do not fit its index."},
		{"create-segment", "It creates an empty segment."},
		{"rename-stray", "It renames the partition directory to -stray."},
		{"write-partition-metadata", "It writes the missing partition.metadata of the metadata log."},
	}},
	{"where a follower truncates", "broker.Cut", []entry{
		{"leader-epoch", "At the end of the last leader epoch that it has in common with the leader."},
		{"high-watermark", "At its own high watermark, because leader epochs are not available."},
		{"leader-log-end", "At the leader's log end, because its own log is longer."},
		{"leader-log-start", "It discards its log, which ends below the leader's log start offset, and fetches from there."},
		{"offset-not-in-range", "Nowhere. The leader keeps answering OFFSET_OUT_OF_RANGE, so the follower is stuck."},
	}},
	{"how a follower catches up", "broker.Way", []entry{
		{"in-sync", "It already has everything."},
		{"catch-up", "It truncates if necessary, and then fetches from its log end."},
		{"rebuild", "Its log ends below the leader's log start offset, so it discards the log and fetches everything."},
		{"stuck", "It cannot get past a certain offset."},
	}},
	{"what a follower has before it catches up", "model.FollowerState", []entry{
		{"live", "A current directory for the partition."},
		{"future", "A -future directory, which the broker fills from its own replica."},
		{"empty", "Nothing. Its disks are among the inputs and have no replica of the partition."},
		{"absent", "Unknown, because its disks are not among the inputs. kafsck assumes that it must fetch everything."},
	}},
	{"election that a replica needs", "model.ElectionKind", []entry{
		{"none", "It is already the leader."},
		{"automatic", "The partition has no leader, and the controller may elect this replica cleanly."},
		{"preferred", "Another replica leads and this one is in the ISR, so a preferred election is enough."},
		{"unclean", "It is not known to be in the ISR or ELR, so it needs an unclean election."},
	}},
	{"how safe the best leader is", "verdict.LeaderClass", []entry{
		{"safe", "Electing it loses no committed record."},
		{"not-proved-safe", "Electing it loses records that may have been committed."},
		{"open", "A replica that is not among the inputs may be a better choice."},
		{"unsafe", "Electing it loses committed records, or breaks a transaction."},
		{"none", "No replica can be loaded."},
	}},
	{"kind of leftover on a disk", "usage.LeftoverKind", []entry{
		{"delete-directory", "A -delete directory, which the broker deletes soon after it starts."},
		{"stray-directory", "A -stray directory, which the broker never deletes."},
		{"deleted-topic", "A directory of a topic that was deleted."},
		{"deleted-files", "Files that were renamed to .deleted. The next start deletes them."},
		{"cleaned-files", "Unfinished output of the log cleaner. The next start deletes it."},
		{"interrupted-swap", "Files of an unfinished compaction. Do not move them, because the next start needs them all to finish or undo it."},
	}},
	{"headline of kafsck predict leader", "", []entry{
		{"EXTEND FIRST", "All in-sync replicas crashed, and their logs differ in length. Use kafsck repair plan to extend them before any broker starts."},
		{"FAILOVER", "A follower in the ISR has a gap where the leader has committed records. Electing it would lose them."},
	}},
	{"headline of kafsck usage", "", []entry{
		{"DUE", "The next retention check deletes segments."},
		{"HELD", "A fault keeps Kafka from deleting or compacting segments."},
		{"KEPT", "The next retention check deletes nothing from the logs that were read. The headline above it names a fault or a failed read."},
	}},
}

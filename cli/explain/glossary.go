package explain

// glossary has the words that the output and the manual take for granted. A test holds the manual's copy to it.
var glossary = group{"glossary", "", []entry{
	{"bundle", "A small file from kafsck collect that describes one node's logs, in place of a copy."},
	{"committed", "Replicated to all in-sync replicas, so that consumers may have read it."},
	{"diverged", "Two replicas have different records at the same offsets."},
	{"ELR", "The eligible leader replicas. They have left an ISR that became too small, and still have every committed record."},
	{"epoch", "The number of one leader's term. Every batch carries the epoch in which it was written."},
	{"evidence", "The bundles or copies of all nodes from one point in time."},
	{"export", "A file of records from kafsck export. kafsck-restore sends the lost ones back."},
	{"fenced", "The controller no longer counts the broker as running."},
	{"folder", "The directory of one incident, with its evidence, kept records and progress."},
	{"patch", "One node's part of a plan, with the bytes that it needs."},
	{"pipeline", "An application that reads topics and writes others in transactions."},
	{"plan", "The list of changes that a repair would make. Planning changes nothing."},
	{"receipt", "The file in which kafsck-restore records what it has sent, and to which offsets."},
	{"verdict", "The answer of kafsck PATH: what is lost or damaged, and the next step."},
}}

// headlines are those that begin a result, apart from the verdict's classes.
var headlines = group{"headline", "", []entry{
	{"closed", "The closing check has found every record of the first evidence, or the reason for its absence. Later lines say what it could not verify."},
	{"not-closed", "A record is still missing, or the new evidence cannot show that it is back."},
	{"not-verified", "The closing check could not see this for itself. The owner of the application has to check it."},
	{"keep-the-evidence", "A start is the remedy, but it erases what shows the cause. Take the first step before it."},
	{"unfinished-repair", "A repair was interrupted, and the node must not start. Repeat the command, or undo it."},
	{"ok?", "Nothing wrong was found, but the answer depends on something that was not read or is not known."},
	{"quick", "Only parts of the logs were read, so damage elsewhere was not seen."},
	{"incomplete", "Only part of the work could be done. The lines below say what is missing."},
	{"not-known", "The inputs do not allow an answer."},
	{"uneven", "A crash has left replicas of different lengths. If a short one becomes the leader, records are lost."},
	{"lost-so-far", "These records are already missing from the leader's log, whatever happens next."},
	{"no-safe-leader", "The election of any replica would lose committed records."},
	{"not-yet", "The repair needs more data or an earlier step. Nothing of it was carried out."},
	{"no-repair", "Something is wrong that no plan can correct from these inputs."},
	{"no-repair-needed", "Kafka corrects this by itself when the brokers start."},
	{"nothing-to-do", "The inputs have nothing to repair."},
	{"provisional", "A replica's disk was not given, and it may change the plan."},
	{"repaired-in-part", "Some actions were carried out and verified. Other actions or findings remain."},
	{"undone", "The files are as they were before the repair."},
	{"dry-run", "kafsck-restore has checked what it would do, and has changed nothing."},
	{"refused", "A safety check has failed, and nothing was changed."},
}}

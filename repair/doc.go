// Package repair plans the recovery of damaged log directories. A plan is a value that says what would
// be written, from which bytes, and why. Nothing here writes: package repair/apply carries out a plan
// and verifies the result independently.
//
// [Build] plans each partition directory, then the files of the log directories, and lists the findings that it cannot
// repair. [PlanEpochs] regenerates one leader-epoch-checkpoint. Batches are copied whole and unchanged or not at all. An
// action that drops records, or rests on a choice, runs only once it is confirmed.
//
// The clean shutdown marker covers a whole log directory. Without it, a start truncates every log at the first
// damaged batch above its recovery point. If that would cost another partition records, the plan keeps the marker
// and rebuilds the changed indexes and snapshots itself. It then removes only the broker epoch from the marker
// (Kafka 3.7 and later), so that the controller treats the shutdown as unclean (KIP-966).
//
// A missing time index is always rebuilt, because Kafka would create an empty one and base retention on the file's
// time.
//
// A voter whose metadata is restored keeps its own quorum-state. If it has lost that file and is not the only
// voter, it starts in a new epoch, so that it cannot vote twice. In a dynamic quorum it gets back the directory.id
// by which the quorum knows it.
//
// The folder has these packages:
//
//	plan       the stored documents of a repair
//	apply      carries out a plan, and verifies it without the planner's code
//	assemble   what the planners share
//	logedit    plans the changes to .log files
//	epochfile  regenerates a leader-epoch-checkpoint
//	opentxn    ends the open transactions of extended logs
//	salvage    assembles one log from all copies
//	carve      recovers logs from raw bytes
//	adopt      makes a new topic of the directories of a deleted one
//	rebuild    plans new cluster metadata from the partitions
//	reinstate  what adopt and rebuild share
//	plantest   draws replicas for the table tests
package repair

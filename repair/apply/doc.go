// Package apply carries out plans of package repair. It is the only writer of log data in kafsck.
//
//	layout.go                        the plan as files: where each byte of the result comes from
//	inputs.go, guard.go              refusals: names, sizes, hashes, a running broker, changed ids
//	copy.go, texts.go, rebuild.go    the new files; splice.go for a segment that is changed itself
//	verify*.go, losses*.go           the result against the plan
//	run.go                           a result in a new directory, which appears by one rename
//	inplace.go, prepare.go           a repair of the directories themselves
//	patch_write.go, patch.go         the part of a plan for one node, as a file that is applied there
//	unlisted.go                      the inputs that a patch finds only on its node
//	backup.go, journal.go, moves.go  its originals, and the way there and back
//	refetch.go                       a log that is moved aside, perhaps to another disk
//	hold.go, lock.go, standin.go     keeping other runs and Kafka out
//	undo.go, unchanged.go            reverting it, unless a broker has run since
//	system.go                        every operation that changes the file system
//	epochs.go                        [Epochs]: leader-epoch-checkpoint files alone
//
// It makes no decisions, touches no path that is not in a plan, and reads only the files that the actions use. Output
// appears under the requested name only once it is complete and verified.
package apply

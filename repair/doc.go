// Package repair plans the recovery of damaged log directories. A plan is a value that says what would
// be written, from which bytes, and why. Nothing here writes: package repair/apply carries out a plan
// and verifies the result independently.
//
//   - [Build] plans the actions that fix the findings of an incident, replica by replica.
//   - [Salvage] assembles one new log for each partition from all of its copies.
//   - [Carve] recovers logs from raw bytes, such as a disk image.
//   - [PlanEpochs] regenerates one leader-epoch-checkpoint.
//   - [PlanAdoption] gives the logs of a deleted topic to its successor.
//   - [PlanMetadata] rebuilds lost cluster metadata from the partitions.
//
// Batches are copied whole and unchanged or not at all. An action that drops records, or rests on a
// choice, runs only after [Plan.Confirm]. [Plan.Encode] and [Decode] store and load a plan.
//
// The types are aliases. Most have their fields and methods in [kafsck/repair/plan], which
// "go doc kafsck/repair/plan Plan" shows. The planners are beside it, in the order above:
// actions, salvage, carve, epochfile, adopt and rebuild. Package assemble has what they share.
package repair

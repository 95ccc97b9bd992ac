// Package incident judges a set of copied log directories. For each partition it finds the leader,
// how the replicas differ, which records the leader lacks, whether they were committed, and who
// still holds them.
//
// Open reads the cluster metadata. Incident.Partitions then takes each partition through the stages
// in pipeline.go. Its logs are released when it has been yielded, so memory does not grow with the
// number of partitions.
//
// If the leader's disk is absent, the result is "cannot determine", never "nothing lost". Stale
// metadata are not taken for the present state. The package writes no files.
//
// Most types are aliases, with their fields and methods in [kafsck/incident/model].
package incident

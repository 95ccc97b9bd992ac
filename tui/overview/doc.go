// Package overview has the screens that show where to look: all topics ([NewTopics]), their
// findings ([NewFindings]), and the replicas of one partition ([NewPartition]).
package overview

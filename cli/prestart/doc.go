// Package prestart runs before a broker starts. It keeps the ends of the logs that the start can truncate in a file
// beside them, and leaves it to the other verbs to judge whether anything was lost.
//
//	exposure.go, classes.go   which records are at risk, and in which order
//	schedule.go, logend.go    which log takes the next step, and that step
//	room.go, output.go        the size limits, and the file
//	remove.go, review.go      the earlier files, and what stays of each; package keptend compares them with the logs
//	evict.go                  the earlier files that make room for new ones
//	grade.go, rewrite.go      the grade of what was truncated, and the smaller file
//
// It must never hold up the broker. So whatever reads a disk runs in a goroutine that is abandoned at its deadline, and
// a failure is only reported. A repair, once begun, is the one thing that it waits for.
package prestart

package cli

import (
	"iter"
	"maps"
	"slices"
	"strconv"

	"kafsck/finding"
	"kafsck/incident"
	"kafsck/internal/verdict"
)

// divergenceBits: any difference but a follower merely behind, cleaning at
// different times, and a disk copied later.
func divergenceBits(p *incident.Partition) int {
	if verdict.Diverges(p) {
		return exitFindings
	}
	return 0
}

// lossBits are the exit bits of kafsck loss for a partition.
func lossBits(p *incident.Partition) int { return int(verdict.Question{LossOnly: true}.Of(p).Status) }

// findingBits: any finding at or above a severity.
func findingBits(p *incident.Partition, failOn finding.Severity) int {
	return listBits(p.Findings, failOn)
}

func listBits(list []finding.Finding, failOn finding.Severity) int {
	return int(verdict.Question{FailOn: failOn}.FindingStatus(list))
}

// undecodedBits: batches that decompress to more than is decoded. What their records are is not
// known, so that a check that was asked to read every record is not complete.
func undecodedBits(p *incident.Partition) int {
	for i := range p.Findings {
		if p.Findings[i].Code == "records-not-decoded" {
			return exitIncomplete
		}
	}
	return 0
}

// judgedBits: a partition of which it cannot be told.
func judgedBits(p *incident.Partition) int {
	if !p.Ruling.Judged {
		return exitIncomplete
	}
	return 0
}

// undeterminedBits: a hot copy leaves open whether records are lost.
func undeterminedBits(p *incident.Partition) int {
	if len(p.Undetermined) > 0 {
		return exitIncomplete
	}
	return 0
}

func itoa(n int32) string { return strconv.Itoa(int(n)) }

// sorted iterates over a map in the order of its keys.
func sorted[V any](m map[string]V) iter.Seq2[string, V] {
	return func(yield func(string, V) bool) {
		for _, k := range slices.Sorted(maps.Keys(m)) {
			if !yield(k, m[k]) {
				return
			}
		}
	}
}

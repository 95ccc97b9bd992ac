package model

import (
	"slices"
	"strings"
)

// Answer is what the operator says about records that were either deleted or lost.
type Answer string

// The answers. WereDeleted also stands for an abort.
const (
	WereDeleted Answer = "deleted"
	WereLost    Answer = "lost"
)

// AnswerOn returns the last of Options.Disputed that names a partition or its topic, or "".
func AnswerOn(opt *Options, p *Partition) Answer {
	for _, stated := range slices.Backward(opt.Disputed) {
		names, answer, _ := strings.Cut(stated, "=")
		for name := range strings.SplitSeq(names, ",") {
			if name == p.Name || name == p.Topic {
				return Answer(answer)
			}
		}
	}
	return ""
}

// IsDisputed reports whether neither the files nor the operator have decided which of two replicas is wrong.
func IsDisputed(m *Missed) bool { return m.MayBeLoss && !m.IsStatedDeleted && m.IsReplica() }

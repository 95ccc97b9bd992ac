package prestart

import (
	"errors"

	"kafsck/epoch"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
)

var errNoRemoteEpochs = errors.New("leader-epoch-checkpoint is damaged, and this node does not have the epochs of the log's remote part. " +
	"A leader without them deletes remote segments. Do not delete the file. kafsck repair on this partition says what it needs")

var errUnknownRemotePart = errors.New("log-start-offset-checkpoint is damaged, and leader-epoch-checkpoint has no epochs for the remote segments that this log may have. " +
	"A leader would delete those. Run kafsck on the log directories or bundles of all brokers")

// checkRemoteEpochs returns an error if a tiered log may lack the epochs of its remote part, and no repair supplies them.
// Kafka deletes the remote segments whose epochs precede the first entry of the leader's file. p.Findings must be those
// of neededIn.
func checkRemoteEpochs(p *model.Partition) error {
	live := p.ReadableLive()
	if len(live) != 1 {
		return nil
	}
	ofFile, found := lists.Find(p.Findings, func(f finding.Finding) bool { return check.Has(f.Code, check.EpochFile) })
	if ofFile.Unrepairable {
		return errNoRemoteEpochs
	}
	tier := p.TierOf(live[0])
	if found || !tier.HasRemotePart() {
		return nil
	}
	// One crash has damaged both checkpoints. The log start was the proof of a remote part, so the epochs get no finding.
	log := live[0].Log
	if hasDamagedStart(log.Partition, log.LogEndOffset) && epoch.Load(log.Checkpoint).EpochFor(tier.Start) < 0 {
		return errUnknownRemotePart
	}
	return nil
}

func hasDamagedStart(log *logdir.Partition, end int64) bool {
	file := log.LogDir.LogStarts
	start, _ := file.Line(log)
	return start > end || (file != nil && file.Malformed != nil)
}

// dirsNeededToServe returns the log directories whose repair can let the broker serve a log. Damage in any of them can
// stop the entire broker. But no other directory matters if Kafka refuses the log's own leader-epoch-checkpoint.
func dirsNeededToServe(log *logdir.Partition, c *logdir.Case) (paths []string) {
	if log.Epochs != nil && log.Epochs.Malformed != nil {
		return []string{log.LogDir.HostPath}
	}
	for _, d := range c.LogDirs() {
		paths = append(paths, d.HostPath)
	}
	return paths
}

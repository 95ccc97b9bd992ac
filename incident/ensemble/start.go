package ensemble

import (
	"fmt"
	"path"

	"kafsck/broker/zkstate"
	"kafsck/format/zookeeper"
	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
)

const (
	doesNotStart = "ZooKeeper does not start, because "
	refetch      = "While a majority of the ensemble is intact and running, one member can be stopped and started without its version-2 directories. " +
		"It then fetches the data from the leader."
	restoreBackup = "Restore version-2 from a backup. If there is none, kafsck repair plan --rebuild-metadata moves the brokers to KRaft."
)

// advice puts the cure that needs other members before the one that needs only the server's own files.
func (e ensemble) advice(s *zkstate.Server, alone string) string {
	const keep = "Keep a copy of version-2. "
	intact := e.size()
	for _, other := range e {
		if other == s || other.NextStart.Fails() || !other.Complete() || other.Empty {
			intact--
		}
	}
	// The epoch files show that there are other members, even if nothing lists them.
	if intact >= e.majority() || e.size() == 1 && len(s.Member.Epochs) > 0 && s.Voters() == 0 {
		return keep + refetch + " Do that for this server if you can. Otherwise use the following repair. " + alone
	}
	return keep + alone
}

// obstacles reports each cause for which a server exits at its start, with its cure.
func (e ensemble) obstacles(s *zkstate.Server) (out []finding.Finding) {
	for _, o := range s.NextStart.Obstacles {
		switch o.Cause {
		case zookeeper.NoSnapshot:
			out = append(out, e.noSnapshot(s))
		case zookeeper.BlankLog:
			out = append(out, e.blankLog(s, o.Log))
		case zookeeper.DamagedLog:
			out = append(out, e.damagedLog(s, o.Log))
		default:
			out = append(out, e.wrongEpoch(s, o))
		}
	}
	return out
}

func (e ensemble) noSnapshot(s *zkstate.Server) finding.Finding {
	const shortcuts = "-Dzookeeper.snapshot.trust.empty=true or the snapshot.0 of a new server"
	cure := "Do not use " + shortcuts + ", and do not remove the files: the logs lack earlier transactions, so ZooKeeper would start without Kafka's nodes. " + restoreBackup
	// An ensemble can need several elections before its first transaction. The logs then show how Kafka began.
	if s.FromBeginning() || hasKafka(s) && len(s.Gaps) == 0 {
		cure = words.When(len(s.Rejected) > 0, "Move the damaged snapshots out of version-2. ") +
			"Start ZooKeeper with " + shortcuts + ". That is safe here only because the logs hold every transaction from the first on. Keep the setting until ZooKeeper has written a snapshot."
	}
	f := newFinding(finding.ZooKeeperIncomplete, finding.Damage, s.Member.Dirs[0], -1, doesNotStart+"none of its snapshots is intact", e.advice(s, cure))
	if len(s.Rejected) == 0 {
		f.Summary = doesNotStart + "it has transaction logs but no snapshot"
		f.Next = "First look for the version-2 directory of its dataDir, and add it to the inputs. The rest applies only if that is gone. " + f.Next
	}
	f.Kafka = `ZooKeeper 3.5 and later exit with "No snapshot found, but there are log entries" or "Not able to find valid snapshots".`
	for _, snap := range lists.Head(s.Rejected, maxEvidence) {
		f.AddAbout(snap.File.Path, ": %s", snap.Damage.Why)
	}
	if len(s.Member.Logs) > 0 {
		f.AddAbout(s.Member.Logs[0].Path, " is the oldest log")
	}
	return f
}

func (e ensemble) blankLog(s *zkstate.Server, log *zookeeper.Log) finding.Finding {
	cure := moveAway(log) + " It holds no transaction, and the other files have the entire state."
	if !s.Complete() {
		cure = e.advice(s, moveAway(log)+cost(s))
	}
	f := newFinding(finding.ZooKeeperDamaged, finding.Damage, log.File.Path, -1, doesNotStart+log.File.Name+" is empty", cure)
	f.Kafka = "ZooKeeper exits with an EOFException that names no file, or with \"invalid magic number\". Only 3.9.3 and later remove a last log of 0 bytes themselves."
	f.AddAbout(log.File.Path, ": %s, without a header", words.ExactBytes(log.File.Size))
	return f
}

func moveAway(log *zookeeper.Log) string {
	return "Move " + log.File.Name + " out of version-2. Renaming it there is not enough."
}

// cost says what the server lacks after a cure that keeps every intact transaction.
func cost(s *zkstate.Server) string {
	if lacks := missing(s); lacks != "" {
		return " ZooKeeper then starts without " + lacks + ", so run kafsck again before any broker starts."
	}
	return " No transaction is known to be lost by that."
}

// cutOutDamage says how to remove the first damage from a log. The popular cures, to remove the file or to truncate
// it, also lose the intact transactions after the damage.
func cutOutDamage(s *zkstate.Server, log *zookeeper.Log) string {
	d, name := log.Damage[0], visible.Word(log.File.Name)
	switch {
	case log.Txns == 0:
		return moveAway(log) + cost(s)
	case d.Next == 0:
		return fmt.Sprintf("Cut off the damaged end with `truncate -s %d %s`.%s Do not remove the file.", d.Pos, name, cost(s))
	}
	head := fmt.Sprintf("head -c %d %s", d.Pos, name)
	if d.Pos == 0 {
		head = `printf 'ZKLG\0\0\0\2%8s'`
	}
	return fmt.Sprintf("Leave out the damaged bytes: in version-2, run `%s > ../mended`, then `tail -c +%d %s >> ../mended`, and copy ../mended over the log.%s "+
		"Do not remove or truncate the file, because intact transactions follow the damage.", head, d.Next+1, name, cost(s))
}

func (e ensemble) wrongEpoch(s *zkstate.Server, o zookeeper.Obstacle) finding.Finding {
	name := path.Base(o.Path)
	why := fmt.Sprintf("%s is %d, but its last transaction, %s, is of epoch %d", name, o.Has, zkstate.Numbering.Position(s.NextStart.Zxid), o.Needs)
	switch o.Cause {
	case zookeeper.BadEpochFile:
		why = name + " does not hold a number"
	case zookeeper.AcceptedBehind:
		why = fmt.Sprintf("its accepted epoch, %d, is below its current epoch, %d", o.Has, o.Needs)
	}
	f := newFinding(finding.ZooKeeperEpoch, finding.Damage, o.Path, -1, doesNotStart+why,
		e.advice(s, fmt.Sprintf("Write %d into %s, as a decimal number. That loses nothing.", o.Needs, name)))
	f.AddAbout(o.Path, " must hold at least %d", o.Needs)
	return f
}

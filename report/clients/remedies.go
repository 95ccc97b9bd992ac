package clients

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"

	"kafsck/broker/kafkacmd"
	"kafsck/incident/model"
	"kafsck/incident/txns"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/page"
	"kafsck/verdict/narrate"
)

// Remedy has the commands that end a hanging transaction, in their order. Export and Restore are empty if they are not needed.
type Remedy struct {
	*txns.OpenTransaction
	Export, Abort, Restore string
}

// Remedies returns the remedy of each hanging transaction of a partition that has one.
func Remedies(paths *page.Paths, p *model.Partition, tx *txns.Transactions) (list []Remedy) {
	for _, r := range openRows(p, tx) {
		if remedy := remedyOf(paths, p, r); remedy.Abort != "" {
			list = append(list, remedy)
		}
	}
	return list
}

// blocksConsumers reports whether a transaction hangs on a live replica, and not only because that has missed its marker.
func (r *openRow) blocksConsumers() bool { return r.live && r.Hanging && !r.MarkerMissed }

// remedyOf gives no commands for a committed transaction whose marker another replica has.
func remedyOf(paths *page.Paths, p *model.Partition, r openRow) Remedy {
	x := r.OpenTransaction
	remedy := Remedy{OpenTransaction: x}
	if !r.blocksConsumers() || (x.HasCommittedRecords() && x.MarkerOnReplica) {
		return remedy
	}
	remedy.Abort = visible.Command(txns.AbortCommand(p, x)...)
	file := filepath.Join(paths.OutDir, fmt.Sprintf("%s-transaction-%d.jsonl", p.Name, x.First))
	mayBeCommitted := x.LostIn != "" || (!x.HasProvedOutcome() && x.Records > 0)
	if x.HasCommittedRecords() || (mayBeCommitted && !x.IsDeleted()) {
		remedy.Export = exportCommand(paths, p, r, file)
	}
	if x.HasCommittedRecords() {
		remedy.Restore = visible.Command(p.Cluster.Secured([]string{"kafsck-restore", file, "--bootstrap-server", kafkacmd.Broker, "--execute"})...)
	}
	return remedy
}

// exportCommand returns the command that saves the records of an open transaction. If there is no leader, the command
// must name a replica.
func exportCommand(paths *page.Paths, p *model.Partition, r openRow, file string) string {
	x := r.OpenTransaction
	args := []string{"--partition", p.Name, "--offsets", fmt.Sprintf("%d..%d", x.ReadableFrom, max(x.Last, x.First)), "--where", fmt.Sprintf("producerId == %d", x.ProducerID)}
	if broker := r.copies[0].Copy.Broker; p.Ruling.LeaderCopy == nil && broker.Known {
		args = append(args, "--from", broker.Name)
	}
	return paths.Again("export", append(args, "--out", file)...)
}

// commands returns the commands to run, once for each hanging transaction on a live replica.
func (t *Txns) commands(x *model.Partition, rows []openRow) []string {
	var lines, aborts page.Lines
	var n, left int
	if slices.ContainsFunc(rows, func(r openRow) bool { return r.live && r.Basis == txns.ByFault }) {
		lines.Add("")
		lines.Add(t.prose("  ", "Its coordinator may still end it. Go on only if this lists it, which takes 15 minutes from its last record:")...)
		lines.Add("    " + visible.Command(x.Cluster.Secured(kafkacmd.Transactions("find-hanging", x.Topic, x.Number))...))
	}
	for _, r := range rows {
		remedy := remedyOf(t.Paths, x, r)
		switch {
		case !r.blocksConsumers():
		case r.HasCommittedRecords():
			lines.WideRow(2, "do not abort", narrate.DoNotAbort(r.OpenTransaction))
			if remedy.Abort != "" {
				lines.Add("    "+remedy.Export, "  Only after that export:", "    "+remedy.Abort, "  Then send its records again:", "    "+remedy.Restore)
			}
		case n >= commandsMax:
			left++
		default:
			n++
			if remedy.Export != "" {
				lines.WideRow(2, "check first", cmp.Or(narrate.MayBeCommitted(r.OpenTransaction), "no file proves that this transaction was aborted, so export its records before you abort it"))
				lines.Add("    " + remedy.Export)
			}
			aborts.Add("    "+remedy.Abort, "    "+visible.Command(txns.AbortCommandBefore30(x, r.OpenTransaction)...))
		}
	}
	if n > 0 {
		lines.Add("")
		lines.Add(t.prose("  ", "On the running cluster, check the producer and then abort the transaction. Brokers before 3.0 need the second abort command.")...)
		lines.Add("    " + visible.Command(x.Cluster.Secured(kafkacmd.Transactions("describe-producers", x.Topic, x.Number))...))
		lines.Add(aborts...)
		if t.Paths.CommandConfig == "" {
			lines.Add(t.prose("  ", kafkacmd.Hint)...)
		}
	}
	if left > 0 {
		lines.Add("  … " + words.Comma(left) + " more, in --json")
	}
	return lines
}

package analysis

import (
	"kafsck/broker"
	"kafsck/incident/model"
	"kafsck/internal/words"
	"kafsck/report/jsonline"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// startRow is a broker, or a partition directory on it.
type startRow struct {
	broker *model.BrokerStart
	dir    *broker.StartedDir
	part   *broker.StartedPartition // nil in the row of the broker itself
	level  narrate.Level
	// The cells. For a broker, the numbers are sums over the directories listed below it.
	name, state, outcome, where string
	removed, actions, reads     int64
}

func startRowsOf(starts *predictedStarts, only string) (out []startRow) {
	for _, b := range starts.Brokers {
		head := startRow{broker: b, level: startLevel(verdict.NodeEffects(b)), name: "(the broker)", outcome: string(b.Outcome),
			where: words.Count(len(b.Dirs), "log directory", "log directories")}
		at := len(out)
		out = append(out, head)
		for _, d := range b.Dirs {
			list := d.Partitions
			if d.Metadata != nil && only == "" {
				list = append([]*broker.StartedPartition{d.Metadata}, list...)
			}
			for _, p := range list {
				if only != "" && p.Partition.Name() != only {
					continue
				}
				x := startRow{broker: b, dir: d, part: p, name: p.Partition.Name(), state: p.Partition.State.String(), where: p.Partition.Dir}
				if p.Loaded != nil {
					x.actions, x.reads = int64(len(p.Actions)), p.ScanBytes
				}
				x.outcome = words.If(p.Stray != "" && !p.DeletesStray(), "stray", words.If(p.Err != nil, "not read", string(p.Outcome)))
				x.level, x.removed = startLevel(starts.effects[p]), bytesRemoved(p)
				if p == d.Metadata || x.fails() {
					x.level = startLevel(starts.effects[p] | verdict.NodeEffects(b))
				}
				if x.level < narrate.LevelUnread {
					out[at].level = max(out[at].level, x.level)
				}
				sum := &out[at]
				sum.removed, sum.actions, sum.reads = sum.removed+x.removed, sum.actions+x.actions, sum.reads+x.reads
				out = append(out, x)
			}
		}
	}
	return out
}

// fails reports whether the broker cannot load the row's directory.
func (x startRow) fails() bool {
	return x.part.Outcome == broker.DirOffline || x.part.Outcome == broker.BrokerAborts
}

// startLevel is the colour of a verdict on a start.
func startLevel(e verdict.StartEffects) narrate.Level {
	switch {
	case e&(verdict.StartForgets|verdict.StartTruncates|verdict.StartDeletes|verdict.StartHides) != 0:
		return narrate.LevelLoss
	case e&verdict.StartFails != 0:
		return narrate.LevelDamage
	case e.Findings():
		return narrate.LevelWarning
	case e.Incomplete():
		return narrate.LevelUnread
	}
	return narrate.LevelOK
}

// bytesRemoved is how many bytes of log files a start removes from a directory.
func bytesRemoved(p *broker.StartedPartition) (n int64) {
	if p.Loaded == nil {
		return 0
	}
	for _, a := range p.Actions {
		if a.Effect() != broker.KeepsRecords {
			n += a.Bytes
		}
	}
	return n
}

func startRows(w *state.Session, list []startRow) *ui.Rows {
	isBroker := func(i int) bool { return list[i].part == nil }
	unread := func(i int) bool { return !isBroker(i) && list[i].part.Loaded == nil }
	offset := func(name string, get func(i int) int64) ui.Column {
		return ui.IntColumn(name, get).Unless(func(i int) bool { return list[i].fails() }, "-").Unless(unread, "?").Unless(isBroker, "")
	}
	return &ui.Rows{
		Count:    len(list),
		Severity: func(i int) narrate.Level { return list[i].level },
		Path:     func(i int) string { return words.If(isBroker(i), "", w.Quoted(list[i].where)) },
		JSON:     func(i int) any { return startJSON(list[i]) },
		Columns: []ui.Column{
			state.BrokerColumn(func(i int) model.BrokerRef { return list[i].broker.Broker }),
			ui.TextColumn("partition", 40, func(i int) string { return list[i].name }),
			ui.TextColumn("state", 0, func(i int) string { return list[i].state }).
				ShownAs(func(i int) string { return words.If(list[i].state == "live", "replica", list[i].state) }),
			ui.TextColumn("outcome", 0, func(i int) string { return list[i].outcome }),
			offset("log start", func(i int) int64 { return list[i].part.LogStartOffset }),
			offset("log end", func(i int) int64 { return list[i].part.LogEndOffset }),
			ui.NumberColumn("removed", ui.BlankIfZero(ui.HumanBytes), func(i int) int64 { return list[i].removed }).Unless(unread, "?"),
			ui.CountColumn("actions", func(i int) int64 { return list[i].actions }).Unless(unread, "?"),
			offset("recovery point", func(i int) int64 { return list[i].part.RecoveryPoint }),
			ui.NumberColumn("reads", ui.HumanBytes, func(i int) int64 { return list[i].reads }).Unless(unread, "?"),
			ui.TextColumn("directory", 80, func(i int) string { return list[i].where }),
		},
	}
}

// startJSON returns the predicted-start line of --json.
func startJSON(x startRow) any {
	out := map[string]any{"type": "predicted-start", "broker": jsonline.BrokerOf(x.broker.Broker), "outcome": x.broker.Outcome}
	if x.part == nil {
		return out
	}
	out["partition"], out["dir"], out["outcome"] = x.part.Partition.Name(), x.part.Partition.Dir, x.part.Outcome
	if x.part.Loaded == nil {
		return out
	}
	actions := []any{}
	for _, a := range x.part.Actions {
		actions = append(actions, map[string]any{"action": a.Action, "file": a.File, "position": a.Position, "from": a.From, "to": a.ToOffset, "bytes": a.Bytes, "why": a.Why})
	}
	out["logStartOffset"], out["logEndOffset"], out["recoveryPoint"], out["actions"] = x.part.LogStartOffset, x.part.LogEndOffset, x.part.RecoveryPoint, actions
	return out
}

// details describes a row. p is its partition, if that has been analysed with the starts.
func (x startRow) details(p *model.Partition) narrate.Lines {
	if x.part == nil {
		return narrate.BrokerStart(x.broker)
	}
	for i := 0; p != nil && i < len(p.Starts); i++ {
		if p.Starts[i].StartedPartition == x.part {
			return narrate.DirectoryStart(p.Starts[i])
		}
	}
	d := narrate.DirectoryStart(&model.PartitionStart{StartedPartition: x.part, Start: x.broker, Dir: x.dir, RemovedAt: -1})
	if x.part != x.dir.Metadata {
		d.Add("", "Press enter to see which records this start deletes or truncates.")
	}
	return d
}

package tui

import (
	"path"
	"slices"
	"strings"

	"kafsck/epoch"
	"kafsck/finding"
	"kafsck/incident"
	"kafsck/internal/words"
	"kafsck/replica"
)

// copyRows lists the copies of a partition.
func copyRows(w *session, p *incident.Partition, lanes []lane) *rows {
	list, worst := p.Copies, make([]string, len(p.Copies))
	for i, c := range list {
		if f := worstFinding(p, c); c.Err != nil {
			worst[i] = "not read: " + c.Err.Error()
		} else if f != nil {
			worst[i] = f.Severity.String() + " " + string(f.Code)
		}
	}
	severity := func(i int) level { return lanes[i].level }
	return &rows{
		count:    len(list),
		severity: severity,
		path:     func(i int) string { return w.typed(list[i].Dir) },
		json:     func(i int) any { return replicaJSON(p, list[i]) },
		columns: slices.Concat([]column{
			brokerColumn(func(i int) incident.BrokerRef { return list[i].Broker }),
			textColumn("state", 0, func(i int) string { return string(list[i].State) + words.If(list[i].Extra, " (second)", "") }),
		}, allUnless(func(i int) bool { return list[i].Log == nil || list[i].Err != nil }, "?",
			numberColumn("log start", itoa, func(i int) int64 { return list[i].Log.LogStartOffset }),
			numberColumn("log end", itoa, func(i int) int64 { return list[i].Log.LogEndOffset }),
			numberColumn("high watermark", itoa, func(i int) int64 { return *list[i].Log.HighWatermark }).
				unless(func(i int) bool { return list[i].Log.HighWatermark == nil }, "none"),
			textColumn("epochs", 24, func(i int) string { return epochsText(list[i].Log.Lineage) }),
			numberColumn("segments", words.Comma, func(i int) int { return len(list[i].Log.Segments) }),
			numberColumn("size", humanBytes, func(i int) int64 { return list[i].Log.Bytes }),
		), []column{
			textColumn("worst finding", 40, func(i int) string { return worst[i] }).valued(func(i int) any { return severity(i) }).
				coloured(func(i int) level { return severity(i).when(worst[i] != "") }).growing(),
			textColumn("directory", 80, func(i int) string { return list[i].Dir }),
		}),
	}
}

// epochsText lists the epochs of a log, the newest last; of many the first and the last.
func epochsText(l epoch.Lineage) string {
	var items []string
	for i, r := range l {
		if len(l) > 7 && i == 3 {
			items = append(items, "…")
		}
		if len(l) > 7 && i >= 3 && i < len(l)-3 {
			continue
		}
		name := "none"
		if r.Epoch >= 0 {
			name = itoa(r.Epoch)
		}
		items = append(items, name)
	}
	return strings.Join(items, " ")
}

// replicaJSON returns the replica line of --json.
func replicaJSON(p *incident.Partition, c *incident.Copy) any {
	out := map[string]any{"type": "replica", "partition": p.Name, "topicId": orNull(p.TopicID), "broker": brokerJSON(c.Broker), "dir": c.Dir, "state": c.State}
	if c.Err != nil || c.Log == nil {
		return out
	}
	g := c.Log
	out["logStartOffset"], out["logStartSource"], out["logEndOffset"] = g.LogStartOffset, g.LogStartSource, g.LogEndOffset
	out["highWatermark"], out["recoveryPoint"] = g.HighWatermark, g.RecoveryPoint
	out["bytes"], out["segments"] = g.Bytes, len(g.Segments)
	return out
}

// findingOf reports whether a finding concerns a copy.
func findingOf(c *incident.Copy, f *finding.Finding) bool {
	if f.At.Broker != c.Broker.Name {
		return false
	}
	if f.At.File == "" {
		return c.State == replica.Live && !c.Extra
	}
	return f.At.File == c.Dir || strings.HasPrefix(f.At.File, c.Dir+"/") || c.State == replica.Live && !c.Extra && !strings.Contains(f.At.File, "/"+path.Base(c.Dir)+"/")
}

// worstFinding is the worst finding of a copy, nil without one.
func worstFinding(p *incident.Partition, c *incident.Copy) *finding.Finding {
	var worst *finding.Finding
	for i := range p.Findings {
		f := &p.Findings[i]
		if findingOf(c, f) && (worst == nil || f.Severity > worst.Severity) {
			worst = f
		}
	}
	return worst
}

// copyLevel is how bad a copy is.
func copyLevel(p *incident.Partition, c *incident.Copy) level {
	if c.Err != nil {
		return levelUnread
	}
	if f := worstFinding(p, c); f != nil {
		return levelOf(f.Severity)
	}
	return levelOK
}

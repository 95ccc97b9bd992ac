package tui

import (
	"cmp"
	"strconv"
	"strings"

	"kafsck/check"
	"kafsck/finding"
	"kafsck/internal/words"
)

func severityColumn(get func(row int) finding.Severity) column {
	return textColumn("severity", 0, func(i int) string { return get(i).String() }).valued(func(i int) any { return int64(get(i)) })
}

func groupRows(list []findingGroup) *rows {
	meaning := textColumn("what it means", 90, func(i int) string { c, _ := check.Lookup(list[i].code); return c.Meaning })
	meaning.min = 20
	return &rows{count: len(list), severity: func(i int) level { return levelOf(list[i].severity) }, columns: []column{
		severityColumn(func(i int) finding.Severity { return list[i].severity }),
		textColumn("code", 40, func(i int) string { return string(list[i].code) }),
		numberColumn("findings", words.Comma, func(i int) int { return list[i].n }),
		numberColumn("facts", words.Comma, func(i int) int { return list[i].facts }),
		numberColumn("partitions", words.Comma, func(i int) int { return list[i].partitions }),
		meaning.growing(),
	}}
}

// findingRows lists the findings of one code.
func findingRows(w *session, list []*findingRef) *rows {
	dropped := &finding.Finding{Summary: notKept}
	full := func(i int) *finding.Finding { return cmp.Or(list[i].full, dropped) }
	return &rows{
		count:    len(list),
		severity: func(i int) level { return levelOf(list[i].severity) },
		path:     func(i int) string { return words.If(full(i).At.File == "", "", w.typed(full(i).At.File)) },
		json:     func(i int) any { return findingJSON(list[i], w.partitionOf(list[i])) },
		columns: []column{
			severityColumn(func(i int) finding.Severity { return list[i].severity }),
			textColumn("partition", 40, func(i int) string { return w.partitionOf(list[i]) }),
			textColumn("broker", 0, func(i int) string { return list[i].broker }),
			numberColumn("facts", words.Comma, func(i int) int32 { return list[i].count }),
			optionalColumn("offset", itoa, "", func(i int) int64 { return list[i].from }),
			optionalColumn("position", itoa, "", func(i int) int64 { return list[i].position }),
			textColumn("finding", 100, func(i int) string { return strings.TrimPrefix(full(i).Summary, full(i).At.Partition+": ") }).growing(),
			textColumn("file", 80, func(i int) string { return full(i).At.File }),
		},
	}
}

// findingJSON is the line of check --json, as far as the finding is in memory.
func findingJSON(found *findingRef, partition string) any {
	out := map[string]any{
		"type": "finding", "code": found.code, "severity": found.severity.String(), "count": found.count,
		"partition": orNull(partition), "broker": orNull(found.broker), "position": orNil(found.position), "from": orNil(found.from),
		"topicId": nil, "file": nil, "length": nil, "to": nil,
	}
	if n, err := strconv.ParseInt(found.broker, 10, 32); err == nil {
		out["broker"] = n
	}
	if f := found.full; f != nil {
		out["topicId"], out["file"], out["length"], out["to"] = orNull(f.At.TopicID), orNull(f.At.File), orNil(f.At.Length), orNil(f.At.To)
		if out["summary"] = f.Summary; f.Next != "" {
			out["next"] = f.Next
		}
	}
	return out
}

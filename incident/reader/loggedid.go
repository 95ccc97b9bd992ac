package reader

import (
	"slices"

	"kafsck/format/serverlog"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
)

// idFromServerLog is the logdir.Broker.IDSource of an id that takeLoggedID has found.
const idFromServerLog = "the server log"

// takeLoggedID gives the only node that lacks an id that of the only server log without a directory. The log could be of
// another node, so it has to name no further missing node, or to end with the error about a missing meta.properties.
func takeLoggedID(inc *model.Inputs) {
	nameless := lists.Filter(inc.Case.Brokers, func(b *logdir.Broker) bool { return !b.IDKnown })
	if len(nameless) != 1 || slices.ContainsFunc(nameless[0].Dirs, func(d *logdir.LogDir) bool { return d.Partial }) {
		return
	}
	isMissing := func(id int32) bool {
		return id >= 0 && !slices.ContainsFunc(inc.Case.Brokers, func(b *logdir.Broker) bool { return b.IDKnown && b.ID == id })
	}
	var logs []*serverlog.File
	var writers, named []int32
	for _, f := range inc.Options.ServerLogs {
		if id, ok := f.Broker(); ok && isMissing(id) {
			writers = lists.AppendNew(writers, id)
			logs = append(logs, f)
		}
		for e := range lists.Pointers(f.Events) {
			named = lists.AppendNew(lists.AppendNew(named, e.Leader), e.ISR...)
		}
	}
	if len(writers) != 1 {
		return
	}
	namesOthers := slices.ContainsFunc(named, func(id int32) bool { return id != writers[0] && isMissing(id) })
	isAlone := slices.Contains(named, writers[0]) && !namesOthers
	if isAlone || slices.ContainsFunc(logs, lacksIdentity) {
		b := nameless[0]
		b.ID = writers[0]
		b.IDKnown = true
		b.IDSource = idFromServerLog
	}
}

func lacksIdentity(f *serverlog.File) bool {
	start := check.LastStart(f)
	return start.Failure != nil && slices.Contains(start.Message.Codes, finding.MetaPropertiesMissing)
}

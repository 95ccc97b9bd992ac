package recordlist

import (
	"slices"
	"strings"

	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/visibility"
	"kafsck/tui/batches"
	"kafsck/tui/logmap"
	"kafsck/tui/state"
)

// evidenceOf takes nil for a partition whose analysis is not at hand. Its summary still has the losses that a copy holds.
func evidenceOf(log *source, p *model.Partition) *logmap.Evidence {
	e := &logmap.Evidence{Dir: log.log.Dir(), Around: log.shape.around, State: log.state}
	e.Findings = log.shape.metadata.findings
	e.Quorum = log.shape.metadata.events
	var served visibility.Served
	addLoss := func(from, to int64, copies []model.CopyRef) {
		lost := logmap.LostRange{From: from, To: to, IsHeld: slices.ContainsFunc(copies, log.is)}
		for _, c := range copies {
			lost.Holders = lists.AppendNew(lost.Holders, c.Broker.Name)
		}
		e.Losses = append(e.Losses, lost)
	}
	switch {
	case p != nil:
		served = p.Served()
		e.Changes = p.Changes
		for l := range model.Pieces(p.Losses) {
			switch {
			case !l.Counts() || l.From == nil:
			case l.To == nil:
				addLoss(*l.From, -1, nil)
			default:
				addLoss(*l.From, *l.To, l.Copies)
			}
		}
		// The analysis counts segments by their place in its own list, which an unfinished swap makes another one.
		if c := state.CopyNamed(p, log.id()); c != nil && slices.Equal(c.Log.Segments, log.log.Segments) {
			e.Analysed = c.Log
			e.Compacted = p.Compacted()
		}
		if c := state.CopyNamed(p, log.id()); c != nil {
			addJudgements(e, p, c)
		}
	case log.partition != nil:
		for _, l := range log.partition.lost {
			addLoss(l.From, l.To, l.Copies)
		}
	}
	e.FindLimits(served)
	return e
}

// addJudgements adds what the analysis has concluded about one copy.
func addJudgements(e *logmap.Evidence, p *model.Partition, c *model.Copy) {
	e.Findings = state.FindingsOf(p, c)
	e.IsJudged = c.State == replica.Live && !c.Extra
	e.Remote = logmap.RemotePart{Span: p.RemotePartOf(c).Span, IsProved: c.Extent().Remote.IsProved()}
	e.Truncations = state.Truncations(p, c)
	e.IsEarlier = c.IsEarlier
}

// metadataEvidence is what the map of a metadata log shows. That log belongs to no partition's analysis.
type metadataEvidence struct {
	findings []*finding.Finding
	events   []logmap.Event
}

func metadataEvidenceOf(inputs *state.Source, log *batches.Log) (e metadataEvidence) {
	dir := log.Dir()
	if log.File().Kind != logdir.KindLog { // A snapshot counts its own offsets.
		return e
	}
	hasDiverged := false
	for f := range lists.Pointers(inputs.Findings) {
		if f.At.File == dir.Dir || strings.HasPrefix(f.At.File, dir.Dir+"/") {
			e.findings = append(e.findings, f)
		}
		hasDiverged = hasDiverged || f.Code == finding.MetadataLogDiverges
	}
	for _, cl := range inputs.Incident.Clusters {
		own, exists := lists.Find(cl.MetadataCopies, func(c model.MetadataDir) bool { return c.Dir == dir })
		switch {
		case !exists:
		case hasDiverged || cl.Metadata == nil: // The joined log may have other records at the same offsets.
			e.events = logmap.QuorumEvents(own.Log)
		default:
			e.events = logmap.QuorumEvents(cl.Metadata)
		}
	}
	return e
}

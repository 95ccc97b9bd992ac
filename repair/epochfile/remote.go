package epochfile

import (
	"fmt"
	"slices"

	"kafsck/epoch/remoteepochs"
	"kafsck/incident/check"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
)

// NoRemoteEpochs is the error for a tiered log whose remote epochs no input has. A file without them must not be written.
type NoRemoteEpochs struct {
	Why    string
	Advice string // the sources that would supply them
}

func (e *NoRemoteEpochs) Error() string { return e.Why + ". " + e.Advice }

// addRemote replaces the entries below the first local batch by those of the log's remote part, if it has one.
func (d *draft) addRemote(p *model.Partition) *NoRemoteEpochs {
	remote := p.RemoteEpochsOf(d.copy)
	if remote == nil {
		return nil
	}
	if why := remote.Refusal(); why != "" {
		return &NoRemoteEpochs{Why: why, Advice: check.RemoteEpochSources(p.Name, p.Tiered())}
	}
	var entries []EpochEntry
	for _, e := range remote.Entries {
		entries = append(entries, remoteEntry(p, e))
	}
	last := lists.Last(entries)
	for _, e := range d.entries {
		isLocal := e.StartOffset >= remote.LocalStart && e.StartOffset > last.StartOffset
		if isLocal && e.Epoch > last.Epoch {
			entries = append(entries, e)
		} else if e.Source == File {
			d.refuse(e.Entry, File, nil, "the remote part of the log has other epochs")
		}
	}
	d.entries = entries
	d.refused = slices.DeleteFunc(d.refused, func(r RefusedEntry) bool { return d.has(r.Entry) })
	d.start = remote.Start
	d.provedBelow = last.StartOffset
	return nil
}

func remoteEntry(p *model.Partition, e remoteepochs.Entry) EpochEntry {
	switch {
	case e.Source == nil:
		return EpochEntry{Entry: e.Entry, Source: Headers, Said: fmt.Sprintf("batches: the first local batch has epoch %d", e.Epoch)}
	case e.Source.Kind == remoteepochs.OwnFile:
		return EpochEntry{Entry: e.Entry, Source: File, Said: "old file; these offsets are in remote storage"}
	case e.Source.Kind == remoteepochs.Replica:
		broker := p.Copies[e.Source.Index].Broker
		return EpochEntry{Entry: e.Entry, Source: Sibling, Broker: &broker, Said: broker.Label() + ", which has the same history; these offsets are in remote storage"}
	}
	return EpochEntry{Entry: e.Entry, Source: Remote, Said: "the epochs that Kafka recorded for a remote segment"}
}

// warning says why the new file may not be installed on a broker, or is "".
func (d *draft) warning(p *model.Partition) string {
	if len(d.log.Segments) == 0 {
		return ""
	}
	first := d.log.Segments[0].BaseOffset
	begins := d.end
	if len(d.entries) > 0 {
		begins = d.entries[0].StartOffset
	}
	if tier := p.TierOf(d.copy); tier.HasRemotePart() && !d.mayUse && begins > tier.Start {
		return fmt.Sprintf("Do not install this file. It lacks the epochs of %s, and this log counts as tiered, because %s. Kafka can then delete those records from remote storage.",
			words.Offsets(tier.Start, begins), tier.Why)
	}
	// Outside a log directory, nothing shows where the log starts.
	mayLackSegments := (d.log.Partition.IsLoose() && first > 0) || d.start < first
	if mayLackSegments && begins >= first && !slices.ContainsFunc(d.entries, d.beginsOldFile) {
		return fmt.Sprintf("This log begins at offset %d. If the broker has earlier segments, or the topic has remote storage, do not install this file: "+
			"it lacks their epochs, and Kafka can then delete remote records. Repair the file in the broker's complete log directory instead.", first)
	}
	return ""
}

// beginsOldFile reports whether the old file, which Kafka cuts at the log start, begins with an entry.
func (d *draft) beginsOldFile(e EpochEntry) bool {
	return len(d.fromFile) > 0 && d.fromFile[0] == e.Entry
}

package dump

import (
	"slices"

	"kafsck/cli/console"
	"kafsck/logdir"
	"kafsck/logdir/ownlog"
	"kafsck/report/dumptext"
)

// recognise returns the format of one of Kafka's own logs if only the content of a copied segment shows it, and otherwise kindNone.
func (o *Options) recognise(t *target) Kind {
	isInPlace := t.owner.partition != "" && !t.owner.dir.IsLoose()
	if isInPlace || o.As != kindNone || t.decoder() != kindNone {
		return kindNone
	}
	topic := ownlog.TopicOf(t.file)
	if topic == logdir.MetadataTopic {
		return kindMetadata
	}
	return decoderOf(topic)
}

// IsForPeople reports whether the output may have the readable form of a record in place of its stored bytes.
func (o *Options) IsForPeople(a *console.App) bool { return o.Values.ShowsText() && !a.JSON }

// ShowsText reports whether the format is one for reading, and not an encoding of the stored bytes.
func (f ValueFormat) ShowsText() bool {
	return slices.Contains([]dumptext.ValueFormat{dumptext.ValueAuto, dumptext.ValueText, dumptext.ValueSchema}, dumptext.ValueFormat(f))
}

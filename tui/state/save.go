package state

import (
	"cmp"
	"errors"
	"io"
	"strings"

	"kafsck/internal/lazy"
	"kafsck/internal/words"
)

// Selection names the records that the export is to write.
type Selection struct {
	// Lost asks for lost records, written as kafsck export --lost writes them.
	Lost bool
	// Quick finds them with the quick reading, as the verdict on the screen did.
	Quick bool
	// Topic and Partitions limit the export. If both are empty, it covers all inputs.
	Topic      string
	Partitions []string
	// Ranges are the records to write. They may be left out if Lost is set.
	Ranges []RecordRange
}

// RecordRange is the offsets [From, To) of one log.
type RecordRange struct {
	Partition string
	// Log is the shown path of the log's first segment, which distinguishes the copies of a partition.
	Log      string
	From, To int64
}

// SaveOffer is what a screen would save now.
type SaveOffer struct {
	What     string // for the prompt, such as "3 marked records"
	FileName string // a suggestion
	Caveat   string // a sentence about what the file will lack, or ""
	Selection
	// Write, if set, replaces the export for logs that it does not cover. format is "csv" or "json".
	Write func(format string, w io.Writer) error
}

// RecordSaver is a screen that can save records.
type RecordSaver interface {
	SaveOffer() (SaveOffer, error)
}

// OfferLost offers to save the lost records of a scope.
func (w *Session) OfferLost(s Scope) (SaveOffer, error) {
	if err := w.NoLostRecords(s); err != nil {
		return SaveOffer{}, err
	}
	offer := SaveOffer{What: "all lost records", FileName: "lost.jsonl", Selection: Selection{Lost: true}}
	if offer.Quick = w.preliminary; offer.Quick {
		offer.Caveat = "A quick read found these records. If the full read finds more, save again."
	}
	if s == Everything {
		if commands := &w.Source.Commands; commands.Folder != nil { // there, the steps find the export
			offer.FileName = commands.Out(offer.FileName)
		}
		return offer, nil
	}
	if s.Partition >= 0 {
		offer.Partitions = []string{w.NameOf(s.Partition)}
	} else {
		offer.Topic = s.Topic
	}
	offer.What, offer.FileName = "the lost records of "+w.Describe(s), FileName("lost", cmp.Or(w.NameOf(s.Partition), s.Topic))
	return offer, nil
}

// NoLostRecords says why a scope has no lost records to show or save, and returns nil if it has some.
func (w *Session) NoLostRecords(s Scope) error {
	if w.Source == nil {
		return ErrNotOpen
	}
	switch missing := w.Missing(s); {
	case missing.Recoverable.Ranges > 0:
		return nil
	case missing.Lost().Ranges > 0:
		return errors.New("no copy among the inputs has the lost records" + words.If(s == Everything, "", " of "+w.Describe(s)))
	}
	return errors.New("no lost records were found" + words.If(s == Everything, "", " in "+w.Describe(s)) + words.If(w.Complete, "", " so far"))
}

// ErrNotOpen is returned for a command that is given before the inputs are open.
var ErrNotOpen = errors.New("the inputs are not open yet")

var unsafeInName = lazy.Regexp(`[^\w.-]`)

// FileName suggests a name for a file of records. Names from a disk cannot put it in another folder.
func FileName(parts ...string) string {
	name := unsafeInName().ReplaceAllString(strings.Join(parts, "-"), "_")
	return name[:min(len(name), 200)] + ".jsonl"
}

package collect

import (
	"bytes"
	"io"
	"iter"
	"slices"
	"strings"

	"kafsck/format/bundle"
	"kafsck/format/checkpoint"
	"kafsck/format/kraft"
	"kafsck/format/schema"
	"kafsck/internal/lazy"
	"kafsck/internal/rofs"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/segment"
)

// maxText is the size of the largest checkpoint file that discovery reads.
const maxText = 32 << 20

// entryOf describes a file, without its content.
func entryOf(f *logdir.File) bundle.File {
	entry := bundle.File{Name: f.Name, Size: f.Size, ModifiedUs: f.ModTime.UnixMicro(), Perm: uint32(f.Mode.Perm())}
	if f.Owner.Known {
		entry.Owner = &[2]uint32{f.Owner.UID, f.Owner.GID}
	}
	if !f.Mode.IsRegular() {
		entry.Type = words.If(f.Mode.IsDir(), "dir", "other")
	}
	return entry
}

// listFiles adds a directory and its files to a listing. For Kafka's small text files it also stores the content.
func listFiles(l *bundle.Listing, self *logdir.File, files iter.Seq[*logdir.File]) {
	if self != nil {
		l.Self = new(entryOf(self))
	}
	for f := range files {
		entry := entryOf(f)
		switch clean := textCleaners[f.Kind]; {
		case entry.Type != "":
		case clean != nil && f.Err == nil:
			text, err := f.ReadAsListed(maxText)
			if err != nil {
				fail(l, f.Path, err)
				break
			}
			entry.Text = new(strings.ToValidUTF8(clean(text), "*"))
			entry.Size = int64(len(*entry.Text))
		}
		l.Files = append(l.Files, entry)
	}
}

func fail(l *bundle.Listing, path string, err error) {
	l.Errors = append(l.Errors, failure(logdir.PathError{Path: path, Err: segment.PlainCause(err)}))
}

func failure(e logdir.PathError) bundle.Failure {
	f := bundle.Failure{Path: e.Path, Why: e.Err.Error()}
	if bad, ok := e.Err.(*rofs.BadSectors); ok {
		f.Unreadable = bad.Ranges
	}
	return f
}

// addBadSectors adds the bad sectors that were met in the files.
func addBadSectors(l *bundle.Listing, files iter.Seq[*logdir.File]) {
	for _, e := range logdir.BadSectors(files) {
		l.Errors = append(l.Errors, failure(e))
	}
}

// textCleaners has, for each kind of text file, a function that masks what must not be stored in a
// bundle. A damaged file may hold any block of the disk, and operators add their own settings to
// meta.properties.
var textCleaners = map[logdir.Kind]func([]byte) string{
	logdir.KindLock:              func([]byte) string { return "" },
	logdir.KindHighWatermarks:    cleanOffsets,
	logdir.KindRecoveryPoints:    cleanOffsets,
	logdir.KindLogStarts:         cleanOffsets,
	logdir.KindCleanerOffsets:    cleanOffsets,
	logdir.KindEpochs:            func(b []byte) string { return maskUnless(checkpoint.ParseEpochs(b).Malformed == nil, b) },
	logdir.KindQuorumState:       func(b []byte) string { return maskUnless(checkpoint.ParseQuorumState(b).Malformed == nil, b) },
	logdir.KindCleanShutdown:     func(b []byte) string { return maskUnless(cleanMarker().Match(b), b) },
	logdir.KindPartitionMetadata: func(b []byte) string { return maskUnless(false, b) },
	logdir.KindMetaProperties:    cleanMetaProperties,
}

func cleanOffsets(b []byte) string { return maskUnless(checkpoint.ParseOffsets(b).Malformed == nil, b) }

// cleanMetaProperties keeps the note of an unfinished repair. Without it, the repair's lines would count as damage.
func cleanMetaProperties(b []byte) string {
	own, added, hasNote := bytes.Cut(b, []byte(checkpoint.UnfinishedRepairNote))
	if !hasNote {
		return maskUnless(false, b)
	}
	return maskUnless(false, own) + checkpoint.UnfinishedRepairNote + maskUnless(false, added)
}

var (
	anyLine = lazy.Regexp(`[^\r\n]+`)
	// kafkasLine matches the lines of checkpoints, partition.metadata and meta.properties.
	kafkasLine  = lazy.Regexp(`^\x{feff}?\s*(-?\d{1,10}|([-\w.]+\s+)?-?\d+\s+-?\d+|(version|topic_id|(node|broker|cluster|directory)\.id)[\s:=]+[ -~]{0,64})\s*$`)
	maskable    = lazy.Regexp(`[^\s#\x00]`)
	cleanMarker = lazy.Regexp(`^([{}:,\s]|"(version|brokerEpoch)"\s*:\s*-?\d+)*$`)
)

// maskUnless masks every line that Kafka would not have written, unless the text is known to be
// intact.
func maskUnless(intact bool, text []byte) string {
	if intact {
		return string(text)
	}
	return anyLine().ReplaceAllStringFunc(string(text), func(line string) string {
		if kafkasLine().MatchString(line) {
			return line
		}
		return maskable().ReplaceAllStringFunc(line, func(char string) string { return strings.Repeat("*", len(char)) }) // keep the length, because a patch compares file sizes
	})
}

// saveContents stores the content of the selected files, which l must already list. It is used for
// the files of the cluster metadata.
func (x *collection) saveContents(l *bundle.Listing, files iter.Seq[*logdir.File], selected func(*logdir.File) bool) {
	for i, f := range slices.Collect(files)[:len(l.Files)] {
		if f.Why != "" || !selected(f) || x.ctx.Err() != nil {
			continue
		}
		var err error
		if l.Files[i].Chunks, err = x.saveContent(f); err != nil {
			fail(l, f.Path, err)
		}
	}
}

// withoutText masks runs of printable text in an index or producer snapshot. Only damage can put
// text there, and it could be private data.
type withoutText struct{ io.ReaderAt }

func (r withoutText) ReadAt(p []byte, position int64) (int, error) {
	const shortestText = 8
	n, err := r.ReaderAt.ReadAt(p, position)
	start := 0
	for i, c := range bytes.TrimRight(p[:n], "\x00") {
		if c < ' ' || c > '~' {
			start = i + 1
		} else if i+1-start >= shortestText {
			schema.Mask(p[i+1-shortestText : i+1])
		}
	}
	return n, err
}

func (x *collection) saveContent(f *logdir.File) ([]bundle.Ref, error) {
	file, err := f.Open()
	if err != nil {
		return nil, err
	}
	defer file.Close()
	var content io.ReaderAt = withoutText{file}
	if f.Kind == logdir.KindLog || f.Kind == logdir.KindMetadataSnapshot || f.Kind == logdir.KindBootstrap {
		if content, err = kraft.Redact(kraft.File{Name: f.Name, R: file, Size: f.Size}); err != nil {
			return nil, err
		}
	}
	return x.AddChunks(content, f.Size)
}

package tui

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"kafsck/checkpoint"
	"kafsck/internal/logseek"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/segment"
)

// textFile is a small file of a broker: what it says as a table, or its bytes with tab.
type textFile struct {
	*table
	w    *session
	file *logdir.File

	loaded  bool
	unread  error
	inHex   bool
	hex     hexPane
	bad     *checkpoint.Malformed
	note    string
	version string
}

func newTextFile(w *session, f *logdir.File) screen {
	return &textFile{w: w, file: f, table: newTable(pairRows(nil), 0)}
}

func (s *textFile) title() string {
	if s.inHex && s.loaded {
		return s.file.Name + " (bytes)"
	}
	return s.file.Name
}

func (s *textFile) tableHidden() bool { return s.inHex }

func (s *textFile) command() string { return visible.Command("kafsck", "dump", s.w.typed(s.file.Path)) }

// maxText is how large a text file is read; logdir reads no more either.
const maxText = 64 << 20

// parsedFile is a file that was read.
type parsedFile struct {
	rows    *rows
	bad     *checkpoint.Malformed
	version string
	note    string
	bytes   bool // there is nothing but its bytes to show
	size    int64
}

func (s *textFile) start() task {
	file := s.file
	return func(ctx context.Context) any {
		f, err := logseek.Open(ctx, file)
		if err != nil {
			return err
		}
		defer f.Close()
		p := &parsedFile{size: f.Size, bytes: true}
		if f.Size > maxText || !parseable(file) {
			return p
		}
		b, err := file.ReadAll(maxText)
		if err != nil {
			return fmt.Errorf("%s: %w", file.Path, segment.PlainCause(err))
		}
		p.parse(file, b)
		return p
	}
}

// parseable tells files of which there is more to show than their bytes.
func parseable(f *logdir.File) bool {
	switch f.Kind {
	case logdir.KindLock, logdir.KindRemoteIndexCache:
		return false
	}
	return f.Size < maxText
}

// finalName is the name that a file will have when its write is finished.
func finalName(f *logdir.File) string {
	return strings.TrimSuffix(strings.TrimSuffix(f.Name, ".tmp"), ".part")
}

// parse reads what Kafka would read.
func (p *parsedFile) parse(f *logdir.File, b []byte) {
	p.bytes = false
	switch finalName(f) {
	case "leader-epoch-checkpoint":
		e := checkpoint.ParseEpochs(b)
		p.bad, p.version = e.Malformed, itoa(e.Version)
		p.rows = &rows{count: len(e.Entries), columns: []column{
			numberColumn("epoch", itoa, func(i int) int32 { return e.Entries[i].Epoch }),
			numberColumn("start offset", itoa, func(i int) int64 { return e.Entries[i].StartOffset }),
		}}
	case "replication-offset-checkpoint", "recovery-point-offset-checkpoint", "log-start-offset-checkpoint", "cleaner-offset-checkpoint":
		e := checkpoint.ParseOffsets(b)
		meaning := map[string]string{
			"replication-offset-checkpoint": "high watermark", "recovery-point-offset-checkpoint": "recovery point",
			"log-start-offset-checkpoint": "log start offset", "cleaner-offset-checkpoint": "first dirty offset",
		}[finalName(f)]
		p.rows, p.bad, p.version = offsetRows(e.Entries, meaning), e.Malformed, itoa(e.Version)
	case "partition.metadata":
		e := checkpoint.ParsePartitionMetadata(b)
		p.rows, p.bad = pairRows([][]string{{"version", itoa(e.Version)}, {"topic_id", e.TopicID.String()}}), e.Malformed
	case "meta.properties":
		e := checkpoint.ParseMetaProperties(b)
		var list [][]string
		for k, v := range e.Properties {
			list = append(list, []string{k, v})
		}
		slices.SortFunc(list, func(a, b []string) int { return strings.Compare(a[0], b[0]) })
		p.rows, p.bad = pairRows(list), e.Malformed
		if e.Malformed == nil && !e.HasNodeID {
			p.note = "no node.id or broker.id: a broker does not start with this file"
		}
	case "quorum-state":
		e := checkpoint.ParseQuorumState(b)
		list := [][]string{{"data_version", itoa(int32(e.Version))}, {"clusterId", e.ClusterID}, {"leaderId", numberOrNone(int64(e.LeaderID))}, {"leaderEpoch", itoa(e.LeaderEpoch)},
			{"votedId", numberOrNone(int64(e.VotedID))}, {"votedDirectoryId", e.VotedDirectoryID.String()}, {"appliedOffset", itoa(e.AppliedOffset)}}
		if e.Voters != nil {
			list = append(list, []string{"currentVoters", fmt.Sprint(e.Voters)})
		}
		p.rows, p.bad = pairRows(list), e.Malformed
	case ".kafka_cleanshutdown":
		e := checkpoint.ParseCleanShutdown(b)
		epoch := "none: written before 3.7, or not readable"
		if e.HasBrokerEpoch {
			epoch = itoa(e.BrokerEpoch)
		}
		p.rows, p.note = pairRows([][]string{{"brokerEpoch", epoch}}), "that the file is there means a clean shutdown, whatever is in it"
	default:
		p.bytes = true
	}
}

func (s *textFile) deliver(v any, ctl control) task {
	switch v := v.(type) {
	case *parsedFile:
		s.loaded, s.unread = true, nil
		s.hex.src = &hexSource{file: s.file, size: v.size}
		s.bad, s.version, s.note = v.bad, v.version, v.note
		s.inHex = v.bytes
		if !v.bytes {
			ctl.run(s.setRows(v.rows))
		}
		return s.hex.load()
	case error:
		s.unread = v
		s.hex.failed()
	}
	return nil
}

func (s *textFile) handle(in intent, ctl control) task {
	if in == nextPane || in == prevPane {
		if s.loaded && s.table.rows.count == 0 && s.bad == nil && s.inHex {
			ctl.notify("kafsck does not know this kind of file: its bytes are all there is to show")
			return nil
		}
		s.inHex = !s.inHex
		return s.hex.load()
	}
	if s.inHex {
		if s.hex.src != nil {
			s.hex.handle(in)
		}
		return s.hex.load()
	}
	return s.table.handle(in, ctl)
}

func (s *textFile) view(w, h int, st *theme) string {
	if !s.loaded {
		return st.loading(s.unread, "reading", w)
	}
	head := s.file.Path + "  " + words.Count(s.file.Size, "byte", "bytes")
	if s.version != "" {
		head += "  version " + s.version
	}
	lines := append([]string{st.dim.Render(cut(visible.Escape(head), w))}, st.unread(s.unread, w)...)
	lines = append(lines, s.problem(w, st)...)
	if s.inHex {
		if s.hex.src.size == 0 {
			return stack(lines, st.dim.Render("The file is empty."))
		}
		return stack(lines, s.hex.view(w, max(h-len(lines), 0), true, st)...)
	}
	return stack(lines, s.viewTable(w, h-len(lines), st))
}

// problem tells why Kafka refuses the file.
func (s *textFile) problem(w int, st *theme) []string {
	var out []string
	if s.bad != nil {
		text := "Kafka refuses the file: line " + itoa(s.bad.Line) + ": " + s.bad.Reason
		out = st.flagged(levelDamage, text+words.Prefixed(": ", s.bad.Text), w)
	}
	if s.note != "" {
		out = append(out, cut(visible.Escape(s.note), w))
	}
	return out
}

func (s *textFile) position() string {
	if s.inHex && s.hex.src != nil && s.hex.src.size > 0 {
		return "byte " + words.Comma(s.hex.cursor) + " of " + words.Comma(s.hex.src.size)
	}
	return s.table.position()
}

func (s *textFile) copyText(kind copyKind) (string, error) {
	if kind == copyPath {
		return visible.Command(s.w.typed(s.file.Path)), nil
	}
	if s.inHex || !s.loaded {
		return "", errNothingToCopy
	}
	return s.table.copyText(kind)
}

func (s *textFile) hints() []keyHint {
	switch {
	case !s.loaded || s.inHex && s.table.rows.count == 0 && s.bad == nil:
		return nil
	case s.inHex:
		return []keyHint{{"tab", "what it says"}}
	}
	return []keyHint{{"tab", "bytes"}}
}

// pairRows lists names with their values.
func pairRows(list [][]string) *rows {
	return &rows{count: len(list), untyped: true, columns: []column{
		textColumn("name", 60, func(i int) string { return list[i][0] }),
		textColumn("value", 100, func(i int) string { return list[i][1] }).growing(),
	}}
}

// offsetRows lists the lines of an offset checkpoint.
func offsetRows(list []checkpoint.OffsetEntry, meaning string) *rows {
	severity := func(i int) level { return levelWarning.when(list[i].Offset < 0 || list[i].Partition < 0) }
	return &rows{count: len(list), severity: severity, columns: []column{
		textColumn("topic", 80, func(i int) string { return list[i].Topic }),
		numberColumn("partition", itoa, func(i int) int32 { return list[i].Partition }),
		numberColumn(meaning, itoa, func(i int) int64 { return list[i].Offset }),
	}}
}

package files

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"kafsck/checkpoint"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/internal/logs/logseek"
	"kafsck/logdir"
	"kafsck/segment"
	"kafsck/tui/internal/state"
	"kafsck/tui/internal/ui"
)

// textFile shows a small file, such as a checkpoint, as a table. Tab switches to its bytes.
type textFile struct {
	*ui.Table
	w    *state.Session
	file *logdir.File

	loaded  bool
	unread  error
	inHex   bool
	hex     ui.HexPane
	bad     *checkpoint.Malformed
	note    string
	version string
}

// NewTextFile returns the screen for a small file. A file of an unknown kind is shown as bytes.
func NewTextFile(w *state.Session, f *logdir.File) ui.Screen {
	return &textFile{w: w, file: f, Table: ui.NewTable(pairRows(nil), 0)}
}

func (s *textFile) Title() string {
	if s.inHex && s.loaded {
		return s.file.Name + " (bytes)"
	}
	return s.file.Name
}

func (s *textFile) TableHidden() bool { return s.inHex }

func (s *textFile) Command() string { return visible.Command("kafsck", "dump", s.w.Typed(s.file.Path)) }

// maxText is the size of the largest file that is parsed. Package logdir has the same limit.
const maxText = 64 << 20

// parsedFile is the result of reading a file in the background.
type parsedFile struct {
	rows    *ui.Rows
	bad     *checkpoint.Malformed
	version string
	note    string
	bytes   bool // the file cannot be parsed, so only its bytes are shown
	size    int64
}

func (s *textFile) Start() ui.Task {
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

// parseable reports whether it is worth trying to parse a file.
func parseable(f *logdir.File) bool {
	switch f.Kind {
	case logdir.KindLock, logdir.KindRemoteIndexCache:
		return false
	}
	return f.Size < maxText
}

// finalName removes the suffix that Kafka adds to a file's name while it writes the file.
func finalName(f *logdir.File) string {
	return strings.TrimSuffix(strings.TrimSuffix(f.Name, ".tmp"), ".part")
}

// parse builds the table for a file, choosing the parser by the file's name.
func (p *parsedFile) parse(f *logdir.File, b []byte) {
	p.bytes = false
	switch finalName(f) {
	case "leader-epoch-checkpoint":
		e := checkpoint.ParseEpochs(b)
		p.bad, p.version = e.Malformed, ui.Itoa(e.Version)
		p.rows = &ui.Rows{Count: len(e.Entries), Columns: []ui.Column{
			ui.NumberColumn("epoch", ui.Itoa, func(i int) int32 { return e.Entries[i].Epoch }),
			ui.NumberColumn("start offset", ui.Itoa, func(i int) int64 { return e.Entries[i].StartOffset }),
		}}
	case "replication-offset-checkpoint", "recovery-point-offset-checkpoint", "log-start-offset-checkpoint", "cleaner-offset-checkpoint":
		e := checkpoint.ParseOffsets(b)
		meaning := map[string]string{
			"replication-offset-checkpoint": "high watermark", "recovery-point-offset-checkpoint": "recovery point",
			"log-start-offset-checkpoint": "log start offset", "cleaner-offset-checkpoint": "first dirty offset",
		}[finalName(f)]
		p.rows, p.bad, p.version = offsetRows(e.Entries, meaning), e.Malformed, ui.Itoa(e.Version)
	case "partition.metadata":
		e := checkpoint.ParsePartitionMetadata(b)
		p.rows, p.bad = pairRows([][]string{{"version", ui.Itoa(e.Version)}, {"topic_id", e.TopicID.String()}}), e.Malformed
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
		list := [][]string{{"data_version", ui.Itoa(int32(e.Version))}, {"clusterId", e.ClusterID}, {"leaderId", ui.NumberOrNone(int64(e.LeaderID))}, {"leaderEpoch", ui.Itoa(e.LeaderEpoch)},
			{"votedId", ui.NumberOrNone(int64(e.VotedID))}, {"votedDirectoryId", e.VotedDirectoryID.String()}, {"appliedOffset", ui.Itoa(e.AppliedOffset)}}
		if e.Voters != nil {
			list = append(list, []string{"currentVoters", fmt.Sprint(e.Voters)})
		}
		p.rows, p.bad = pairRows(list), e.Malformed
	case ".kafka_cleanshutdown":
		e := checkpoint.ParseCleanShutdown(b)
		epoch := "none (written before Kafka 3.7, or unreadable)"
		if e.HasBrokerEpoch {
			epoch = ui.Itoa(e.BrokerEpoch)
		}
		p.rows, p.note = pairRows([][]string{{"brokerEpoch", epoch}}), "the file marks a clean shutdown, whatever it contains"
	default:
		p.bytes = true
	}
}

func (s *textFile) Deliver(v any, ctl ui.Control) ui.Task {
	switch v := v.(type) {
	case *parsedFile:
		s.loaded, s.unread = true, nil
		s.hex.Src = &ui.HexSource{File: s.file, Size: v.size}
		s.bad, s.version, s.note = v.bad, v.version, v.note
		s.inHex = v.bytes
		if !v.bytes {
			ctl.Run(s.SetRows(v.rows))
		}
		return s.hex.Load()
	case error:
		s.unread = v
		s.hex.Failed()
	}
	return nil
}

func (s *textFile) Handle(in ui.Intent, ctl ui.Control) ui.Task {
	if in == ui.NextPane || in == ui.PrevPane {
		if s.loaded && s.Table.Rows.Count == 0 && s.bad == nil && s.inHex {
			ctl.Notify("kafsck does not know this kind of file: only its bytes can be shown")
			return nil
		}
		s.inHex = !s.inHex
		return s.hex.Load()
	}
	if s.inHex {
		if s.hex.Src != nil {
			s.hex.Handle(in)
		}
		return s.hex.Load()
	}
	return s.Table.Handle(in, ctl)
}

func (s *textFile) View(w, h int, st *ui.Theme) string {
	if !s.loaded {
		return st.Loading(s.unread, "reading", w)
	}
	head := s.file.Path + "  " + words.Count(s.file.Size, "byte", "bytes")
	if s.version != "" {
		head += "  version " + s.version
	}
	lines := append([]string{st.Dim.Render(ui.Cut(visible.Escape(head), w))}, st.Unread(s.unread, w)...)
	lines = append(lines, s.problem(w, st)...)
	if s.inHex {
		if s.hex.Src.Size == 0 {
			return ui.Stack(lines, st.Dim.Render("The file is empty."))
		}
		return ui.Stack(lines, s.hex.View(w, max(h-len(lines), 0), true, st)...)
	}
	return ui.Stack(lines, s.ViewTable(w, h-len(lines), st))
}

// problem returns the lines above the table: why Kafka rejects the file, and any note.
func (s *textFile) problem(w int, st *ui.Theme) []string {
	var out []string
	if s.bad != nil {
		text := "Kafka refuses the file: line " + ui.Itoa(s.bad.Line) + ": " + s.bad.Reason
		out = st.Flagged(narrate.LevelDamage, text+words.Prefixed(": ", s.bad.Text), w)
	}
	if s.note != "" {
		out = append(out, ui.Cut(visible.Escape(s.note), w))
	}
	return out
}

func (s *textFile) Position() string {
	if s.inHex && s.hex.Src != nil && s.hex.Src.Size > 0 {
		return "byte " + words.Comma(s.hex.Cursor) + " of " + words.Comma(s.hex.Src.Size)
	}
	return s.Table.Position()
}

func (s *textFile) CopyText(kind ui.CopyKind) (string, error) {
	if kind == ui.CopyPath {
		return visible.Command(s.w.Typed(s.file.Path)), nil
	}
	if s.inHex || !s.loaded {
		return "", ui.ErrNothingToCopy
	}
	return s.Table.CopyText(kind)
}

func (s *textFile) Hints() []ui.KeyHint {
	switch {
	case !s.loaded || s.inHex && s.Table.Rows.Count == 0 && s.bad == nil:
		return nil
	case s.inHex:
		return []ui.KeyHint{{Key: "tab", Text: "content"}}
	}
	return []ui.KeyHint{{Key: "tab", Text: "bytes"}}
}

// pairRows lists names with their values.
func pairRows(list [][]string) *ui.Rows {
	return &ui.Rows{Count: len(list), Untyped: true, Columns: []ui.Column{
		ui.TextColumn("name", 60, func(i int) string { return list[i][0] }),
		ui.TextColumn("value", 100, func(i int) string { return list[i][1] }).Growing(),
	}}
}

// offsetRows lists the lines of an offset checkpoint.
func offsetRows(list []checkpoint.OffsetEntry, meaning string) *ui.Rows {
	severity := func(i int) narrate.Level {
		return narrate.LevelWarning.When(list[i].Offset < 0 || list[i].Partition < 0)
	}
	return &ui.Rows{Count: len(list), Severity: severity, Columns: []ui.Column{
		ui.TextColumn("topic", 80, func(i int) string { return list[i].Topic }),
		ui.NumberColumn("partition", ui.Itoa, func(i int) int32 { return list[i].Partition }),
		ui.NumberColumn(meaning, ui.Itoa, func(i int) int64 { return list[i].Offset }),
	}}
}

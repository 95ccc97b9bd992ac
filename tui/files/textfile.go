package files

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"kafsck/format/checkpoint"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/logdir/logseek"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// textFile shows a small file, such as a checkpoint, as a table. Tab switches to its bytes.
type textFile struct {
	*ui.List
	w    *state.Session
	file *logdir.File

	inHex bool
	hex   ui.HexPane
}

// NewTextFile returns the screen for a small file. A file of an unknown kind is shown as bytes.
func NewTextFile(w *state.Session, f *logdir.File) ui.Screen {
	return &textFile{w: w, file: f, List: ui.NewList(0)}
}

func (s *textFile) Title() string { return s.file.Name + words.If(s.inHex, " (bytes)", "") }

func (s *textFile) TableHidden() bool { return s.inHex }

func (s *textFile) Command() string { return visible.Command("kafsck", "dump", s.w.Typed(s.file.Path)) }

// maxText is the size of the largest file that is parsed. Package logdir has the same limit.
const maxText = 64 << 20

// parsedFile is the content of a file. rows is nil if kafsck does not know that kind of file.
type parsedFile struct {
	rows          *ui.Rows
	bad           *checkpoint.Malformed
	version, note string
	size          int64
}

func (s *textFile) Start() ui.Task {
	s.Wait("Reading")
	file := s.file
	return ui.Then(func(ctx context.Context) (*parsedFile, error) {
		f, err := logseek.Open(ctx, file)
		if err != nil {
			return nil, err
		}
		defer f.Close()
		p := &parsedFile{size: f.Size}
		if f.Size >= maxText || file.Kind == logdir.KindLock || file.Kind == logdir.KindRemoteIndexCache {
			return p, nil
		}
		b, err := f.Bytes(0, f.Size)
		// Kafka adds a suffix to the name while it writes the file.
		p.parse(strings.TrimSuffix(strings.TrimSuffix(file.Name, ".tmp"), ".part"), b)
		return p, err
	}, s.show)
}

func (s *textFile) show(p *parsedFile) ui.Task {
	c := ui.Content{Caption: s.file.Path + "  " + words.ExactBytes(p.size) + words.Prefixed("  version ", p.version), Rows: p.rows}
	if p.bad != nil {
		c.Notes.At(narrate.LevelDamage, "", "Kafka refuses the file: line "+ui.Itoa(p.bad.Line)+": "+p.bad.Reason+words.Prefixed(": ", p.bad.Text))
	}
	c.Notes.Add("", p.note)
	s.hex.Src, s.inHex = &ui.HexSource{File: s.file, Size: p.size}, p.rows == nil
	if task := s.Show(c); task != nil {
		return task // tab loads the bytes
	}
	return s.hex.Load()
}

// Deliver allows a retry after reading the bytes has failed.
func (s *textFile) Deliver(any, ui.Control) ui.Task {
	s.hex.Failed()
	return nil
}

// parse builds the table for a file, choosing the parser by the file's name.
func (p *parsedFile) parse(name string, b []byte) {
	switch name {
	case "leader-epoch-checkpoint":
		e := checkpoint.ParseEpochs(b)
		p.bad, p.version = e.Malformed, ui.Itoa(e.Version)
		p.rows = &ui.Rows{Count: len(e.Entries), Columns: []ui.Column{
			ui.IntColumn("epoch", func(i int) int32 { return e.Entries[i].Epoch }),
			ui.IntColumn("start offset", func(i int) int64 { return e.Entries[i].StartOffset }),
		}}
	case "replication-offset-checkpoint", "recovery-point-offset-checkpoint", "log-start-offset-checkpoint", "cleaner-offset-checkpoint":
		e := checkpoint.ParseOffsets(b)
		meaning := map[string]string{
			"replication-offset-checkpoint": "high watermark", "recovery-point-offset-checkpoint": "recovery point",
			"log-start-offset-checkpoint": "log start offset", "cleaner-offset-checkpoint": "first dirty offset",
		}[name]
		p.rows, p.bad, p.version = offsetRows(e.Entries, meaning), e.Malformed, ui.Itoa(e.Version)
	case "partition.metadata":
		e := checkpoint.ParsePartitionMetadata(b)
		p.rows, p.bad = pairRows([][]string{{"version", ui.Itoa(e.Version)}, {"topic_id", e.TopicID.String()}}), e.Malformed
	case "meta.properties":
		e := checkpoint.ParseMetaProperties(b)
		var list [][]string
		for _, key := range slices.Sorted(maps.Keys(e.Properties)) {
			list = append(list, []string{key, e.Properties[key]})
		}
		p.rows, p.bad = pairRows(list), e.Malformed
		if e.Malformed == nil && !e.HasNodeID {
			p.note = "no node.id or broker.id: a broker does not start with this file"
		}
	case "quorum-state":
		e := checkpoint.ParseQuorumState(b)
		list := [][]string{{"data_version", ui.Itoa(e.Version)}, {"clusterId", e.ClusterID}, {"leaderId", ui.NumberOrNone(e.LeaderID)}, {"leaderEpoch", ui.Itoa(e.LeaderEpoch)},
			{"votedId", ui.NumberOrNone(e.VotedID)}, {"votedDirectoryId", e.VotedDirectoryID.String()}, {"appliedOffset", ui.Itoa(e.AppliedOffset)}}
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
	}
}

func (s *textFile) Handle(in ui.Intent, ctl ui.Control) ui.Task {
	switch {
	case in.SwitchesPane() && s.Content.Rows == nil:
		ctl.Notify("kafsck does not know this kind of file: only its bytes can be shown")
	case in.SwitchesPane():
		s.inHex = !s.inHex
	case s.inHex:
		s.hex.Handle(in)
	default:
		return s.List.Handle(in, ctl)
	}
	return s.hex.Load()
}

func (s *textFile) View(w, h int, st *ui.Theme) string {
	if !s.inHex {
		return s.List.View(w, h, st)
	}
	lines := s.Content.Head(w, h, st)
	if s.hex.Src.Size == 0 {
		return ui.Stack(lines, st.Dim.Render("The file is empty."))
	}
	return ui.Stack(lines, s.hex.View(w, h-len(lines), true, st)...)
}

func (s *textFile) Position() string {
	if s.inHex && s.hex.Src.Size > 0 {
		return "byte " + words.Comma(s.hex.Cursor) + " of " + words.Comma(s.hex.Src.Size)
	}
	return s.Table.Position()
}

func (s *textFile) CopyText(kind ui.CopyKind) (string, error) {
	if kind == ui.CopyPath {
		return s.w.Quoted(s.file.Path), nil
	}
	if s.inHex {
		return "", ui.ErrNothingToCopy
	}
	return s.Table.CopyText(kind)
}

func (s *textFile) Bindings() []ui.Binding {
	if s.Content.Rows == nil {
		return nil
	}
	return []ui.Binding{ui.Tab(words.If(s.inHex, "content", "bytes"))}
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
		ui.IntColumn("partition", func(i int) int32 { return list[i].Partition }),
		ui.IntColumn(meaning, func(i int) int64 { return list[i].Offset }),
	}}
}

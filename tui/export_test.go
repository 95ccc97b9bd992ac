package tui

import (
	"context"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/incident"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/logdir"
	"kafsck/tui/overview"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict/runbook"
)

// opened returns the browser as the verb opens it, once everything is analysed.
func opened(t *testing.T, w, h int, dirs ...string) *sim {
	return openedWithFolder(t, w, h, "", dirs...)
}

func openedWithFolder(t *testing.T, w, h int, newFolder string, dirs ...string) *sim {
	return newSim(t, w, h, func(ctx context.Context) (*state.Source, error) {
		src, err := openDir(dirs...)(ctx)
		if err == nil {
			src.Commands.NewFolder = newFolder
			src.Quick, src.Incident = true, src.Incident.With(func(o *incident.Options) { o.Transactions = true })
		}
		return src, err
	}).settle()
}

// Steps returns the runbook of the browser, and checks that the first screen names the brokers to keep stopped.
// newFolder is the name that the command line has chosen for the incident's folder, if any.
func Steps(t *testing.T, newFolder string, dirs ...string) steps.List {
	s := openedWithFolder(t, 80, 24, newFolder, dirs...)
	list := s.app.session.Steps()
	if len(list) == 0 || list[0].Kind != steps.KeepStopped {
		return list
	}
	// Whoever browses an intact copy gets no advice about a broker that may be down.
	notCompared := false
	for _, statement := range s.app.session.Statements() {
		notCompared = notCompared || strings.HasPrefix(statement.Text, "NO DAMAGE")
	}
	if word, _ := runbook.Warning(list); word != "" {
		s.sees(word, list[0].Nodes)
	} else if !list[0].IfDown || !notCompared {
		s.sees(list[0].Text)
	}
	return list
}

// Headline opens the browser on dir and returns its headline and the partition under the cursor.
func Headline(t *testing.T, dir string, isOffline bool) (headline, selected string) {
	s := opened(t, 200, 50, dir)
	statements := s.app.session.Statements()
	if len(statements) > 1 && statements[0].Label == "NO LEADER" && !isOffline { // it comes before what is unknown, although that is the worse class
		statements = statements[1:]
	}
	headline = statements[0].Text
	s.sees(strings.Fields(headline)[0])
	if row := s.app.stack[0].screen.(ui.Partitioned).Partition(); row >= 0 {
		selected = s.app.session.Refs[row].Name
	}
	return headline, selected
}

// Story returns the text of the browser's verdict, and the screen of the metadata.
func Story(t *testing.T, dir string) (verdict, metadata string) {
	s := opened(t, 300, 50, dir)
	return strings.Join(s.app.session.Details(), "\n"), s.keys("M").view()
}

// Typed opens the browser on dir, types keys, and returns the screen. A line feed is enter.
func Typed(t *testing.T, dir, keys string) string {
	s := opened(t, 200, 24, dir)
	for line := range strings.Lines(keys) {
		text, enter := strings.CutSuffix(line, "\n")
		if s.text(text); enter {
			s.keys("enter")
		}
	}
	return s.view()
}

// RecordLines returns what y j copies for each record of a log.
func RecordLines(t *testing.T, dir string) (lines []string) {
	s := opened(t, 80, 24, dir).text(":where true").keys("enter")
	for range framesInMemory(s) {
		line, err := s.app.top().screen.(ui.Copier).CopyText(ui.CopyJSON)
		if err != nil {
			t.Fatal(err)
		}
		lines = append(lines, line)
		s.keys("j")
	}
	return lines
}

// LostCells returns the count and the offsets that the table of all partitions has for each one with a loss.
func LostCells(t *testing.T, dir string) map[string][2]string {
	// Only with an Opener are the files of kafsck prestart read, as the verb reads them.
	s := newSim(t, 160, 50, func(context.Context) (*state.Source, error) {
		c, err := logdir.Discover([]string{dir}, logdir.Options{Opener: &logdir.Opener{Context: t.Context()}})
		if err != nil {
			return nil, err
		}
		inc := incident.Open(c, incident.Options{Compare: true, Files: true, Tell: true, Transactions: true})
		return &state.Source{Incident: inc, Findings: inc.Findings(), Quick: true, Close: func() { c.Close() }}, nil
	}).settle()
	cells := map[string][2]string{}
	if len(s.app.session.Refs) == 0 {
		return cells
	}
	s.app.Push(overview.NewPartitions(s.app.session, state.Everything))
	table := s.settle().app.top().screen
	columns := table.(ui.Sortable).ColumnNames()
	offsets := slices.Index(columns, "offsets")
	for range s.app.session.Refs {
		line, err := table.(ui.Copier).CopyText(ui.CopyRow)
		if err != nil {
			t.Fatal(err)
		}
		if row := strings.Split(line, "\t"); offsets >= 0 && row[offsets] != "" {
			cells[row[0]] = [2]string{row[slices.Index(columns, "lost")], row[offsets]}
		}
		s.keys("j")
	}
	return cells
}

// StagesIn returns the folders that have log directories.
func StagesIn(t *testing.T, root string) (stages []string) {
	err := filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
		stage := filepath.Dir(filepath.Dir(path))
		if err == nil && e.Name() == "meta.properties" && stage != root {
			stages = lists.AppendNew(stages, stage)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	// A folder with further stages mixes unrelated clusters, whose partitions have the same names.
	return lists.Without(stages, func(dir string) bool {
		return slices.ContainsFunc(stages, func(other string) bool { return strings.HasPrefix(other, dir+string(filepath.Separator)) })
	})
}

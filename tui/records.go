package tui

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"

	"kafsck/tui/recordlist"
	"kafsck/tui/state"
	"kafsck/tui/ui"
)

// scope returns the topic or partition of the nearest screen that has one.
func (a *app) scope() state.Scope {
	for _, e := range slices.Backward(a.stack[:a.at+1]) {
		if s, ok := e.screen.(state.Scoped); ok {
			return s.Scope()
		}
		if s, ok := e.screen.(ui.Partitioned); ok && s.Partition() >= 0 && s.Partition() < len(a.session.Refs) {
			return a.session.ScopeOf(s.Partition())
		}
	}
	return state.Everything
}

// search opens the results for what the user typed, once parse has accepted it.
func (a *app) search(text string, parse func(string) (recordlist.Query, error)) error {
	q, err := parse(text)
	if err != nil {
		return err
	}
	if s, ok := a.top().screen.(recordlist.Searcher); ok {
		a.Push(s.OpenSearch(q))
		return nil
	}
	if a.session.Source == nil {
		return state.ErrNotOpen
	}
	a.Push(recordlist.NewSearch(a.session, a.scope(), q))
	return nil
}

func (a *app) askKey(e *entry) {
	prompt := "find key: "
	if scope := a.scope(); scope != state.Everything {
		prompt = "find key in " + a.session.Describe(scope) + ": "
	}
	e.Ask(ui.Question{Prompt: prompt, Hint: "the exact key or 0x and hex; in Kafka's logs a group or topic", History: ui.Keys, Answer: func(key string) error { return a.search(key, recordlist.KeyQuery) }})
}

// recordCommands search and save records.
func (a *app) recordCommands() []ui.Command {
	search := func(name, args, help string, parse func(string) (recordlist.Query, error)) ui.Command {
		return ui.Command{Name: name, Args: args, Help: help, Secondary: true, Run: func(arg string, _ ui.Control) error { return a.search(arg, parse) }}
	}
	return []ui.Command{
		search("key", "KEY", "the records with a key, in this partition or topic", recordlist.KeyQuery),
		search("search", "TEXT", "the records with a text in their key, value or headers", recordlist.TextQuery),
		search("where", "CONDITION", "the records that match a condition, as in dump --where", recordlist.WhereQuery),
		{Name: "export", Args: "[FILE]", Help: "save the records in view, or else the lost records", Secondary: true, Run: a.export},
	}
}

// saveOffer returns what the current screen would save. For most screens that is the lost records.
func (a *app) saveOffer() (state.SaveOffer, error) {
	if s, ok := a.top().screen.(state.RecordSaver); ok {
		return s.SaveOffer()
	}
	return a.session.OfferLost(a.scope())
}

// export saves what the screen offers. Without a name, it asks for one.
func (a *app) export(name string, _ ui.Control) error {
	offer, err := a.saveOffer()
	switch {
	case err != nil:
		return err
	case name == "":
		a.askFileName(offer)
		return nil
	}
	return a.saveRecords(offer, name)
}

func (a *app) askFileName(offer state.SaveOffer) {
	a.top().Ask(ui.Question{
		Title:  "Save " + offer.What + " to a new file (.jsonl, .csv or .parquet).",
		Prompt: "save as: ", Text: offer.FileName, Hint: "enter saves, esc cancels",
		Answer: func(name string) error { return a.saveRecords(offer, name) },
	})
}

// saveRecords writes a file in the background and then shows the export's report. The first screen
// owns the task, so that leaving the current one does not cancel it.
func (a *app) saveRecords(offer state.SaveOffer, name string) error {
	if name = strings.TrimSpace(name); name == "" {
		return errors.New("type the name of a new file")
	}
	if offer.Write == nil && a.opt.Export == nil || offer.Write != nil && a.opt.Save == nil {
		return errors.New("this browser cannot save records")
	}
	format := tableFormat(name)
	if offer.Write != nil && format == "" {
		return errTableFormat
	}
	first := a.stack[0]
	a.launch(first, func(ctx context.Context) any {
		ui.Progress(ctx, "saving "+name, 0, false)
		var report string
		var err error
		if offer.Write != nil {
			err = a.opt.Save(name, func(w io.Writer) error { return offer.Write(format, w) })
		} else {
			report, err = a.opt.Export(ctx, name, offer.Selection)
		}
		return ui.Callback(func() ui.Task {
			var lines []string
			if report != "" {
				lines = strings.Split(strings.TrimRight(report, "\n"), "\n")
			}
			switch {
			case err != nil && ctx.Err() != nil && errors.Is(err, context.Canceled):
				first.Show("Nothing was saved", []string{"You stopped the export."})
			case err != nil:
				first.Show("Nothing was saved", append(lines, err.Error(), "", "Press enter to change the name, or esc to cancel."))
				a.overlay.retry = func() {
					offer.FileName = name
					a.askFileName(offer)
					a.line.suggested = false // typing edits the name instead of replacing it
				}
			default:
				first.Show("Saved "+name, append([]string{offer.Caveat}, lines...))
			}
			a.overlay.wrapped = true
			return nil
		})
	})
	return nil
}

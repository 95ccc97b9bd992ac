package tui

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/internal/lists"
	"kafsck/internal/parse"
	"kafsck/internal/releases"
	"kafsck/internal/words"
	"kafsck/tui/state"
	"kafsck/tui/ui"
)

// globalCommands returns the commands that work on every screen.
func (a *app) globalCommands() []ui.Command {
	simple := func(name, help string, do func()) ui.Command {
		return ui.Command{Name: name, Help: help, Run: func(string, ui.Control) error { do(); return nil }}
	}
	list := []ui.Command{
		simple("quit", "quit the browser", a.quit),
		simple("help", "all keys and commands", a.openFullHelp),
		simple("back", "previous screen", func() { a.move(-1) }),
		simple("forward", "next screen", func() { a.move(1) }),
		{Name: "theme", Args: "dark|light|plain", Help: "colours for a dark or a light background, or none",
			Complete: oneOf("dark", "light", "plain"),
			Run: func(arg string, _ ui.Control) error {
				st, ok := ui.ThemeNamed(arg)
				if !ok {
					return fmt.Errorf("expected dark, light or plain")
				}
				a.styles = st
				return nil
			}},
		a.releaseCommand(),
	}
	if t, ok := a.top().screen.(ui.Sortable); ok {
		list = append(list, ui.Command{Name: "sort", Args: "COLUMN", Help: "sort by a column; repeat to reverse; no column: original order",
			Complete: oneOf(t.ColumnNames()...), Run: t.SortByName})
	}
	if a.opt.Files != nil {
		return list
	}
	list = append(list, simple("case", "the first screen: verdict and topics", a.toCase), a.topicCommand())
	list = append(list, a.recordCommands()...)
	for _, d := range namedScreens {
		complete := func(arg string) []string { return a.completeArgument(d, arg) }
		list = append(list, ui.Command{Name: string(d.name), Args: d.args, Help: d.help, Complete: complete, Secondary: d.name == state.ToGroups, Run: func(arg string, _ ui.Control) error {
			s, err := a.openNamed(d, arg)
			if err == nil {
				a.Push(s)
			}
			return err
		}})
	}
	return list
}

// oneOf returns a completer for a fixed list of words.
func oneOf(items ...string) func(string) []string {
	return func(string) []string { return items }
}

// commandsOf returns the commands that work on a screen, the screen's own first.
func (a *app) commandsOf(s ui.Screen) []ui.Command {
	var list []ui.Command
	if c, ok := s.(ui.Commander); ok {
		list = c.Commands()
	}
	return append(list, a.globalCommands()...)
}

// maxCompletions bounds the arguments that tab offers.
const maxCompletions = 50

// completeCommand completes the command line.
func (a *app) completeCommand(text string) []string {
	name, arg, hasArg := strings.Cut(text, " ")
	arg = strings.TrimLeft(arg, " ")
	var out []string
	for _, c := range a.commandsOf(a.top().screen) {
		switch {
		case !hasArg && strings.HasPrefix(c.Name, name):
			out = append(out, c.Name+words.If(c.Args == "", "", " "))
		case hasArg && c.Name == name && c.Complete != nil:
			for _, v := range c.Complete(arg) {
				if strings.HasPrefix(v, arg) && len(out) < maxCompletions {
					out = append(out, name+" "+v)
				}
			}
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// runCommand runs a command line. It accepts an unambiguous prefix of a command's name, a number for :goto, and a
// time for :time.
func (a *app) runCommand(text string) error {
	name, arg, _ := strings.Cut(strings.TrimSpace(text), " ")
	if name == "" {
		return nil
	}
	if isNumber(text) {
		name = "goto"
		arg = text
	} else if isTime(text) {
		name = "time"
		arg = text
	}
	e := a.top()
	list := a.commandsOf(e.screen)
	i := slices.IndexFunc(list, func(c ui.Command) bool { return c.Name == name })
	if i < 0 {
		near := lists.Filter(list, func(c ui.Command) bool { return strings.HasPrefix(c.Name, name) })
		if primary := lists.Without(near, func(c ui.Command) bool { return c.Secondary }); len(primary) == 1 {
			near = primary
		}
		var names []string
		for _, c := range near {
			names = append(names, c.Name)
		}
		if len(names) > 1 {
			return fmt.Errorf("%s is ambiguous: %s", name, strings.Join(names, ", "))
		}
		list, i = near, len(near)-1
	}
	if i < 0 && name == "goto" {
		return errors.New("open a partition or its records first")
	} else if i < 0 && name == "time" {
		return errors.New("open the records or the batches of a log first")
	} else if i < 0 {
		return fmt.Errorf("there is no command %s here; :help lists them", name)
	}
	return list[i].Run(strings.TrimSpace(arg), e)
}

func isNumber(text string) bool {
	_, err := parse.Number(text)
	return err == nil
}

func isTime(text string) bool {
	text = strings.TrimSpace(text)
	_, err := parse.Time(text)
	return err == nil || parse.IsUndated(text)
}

// releaseCommand implements ":kafka 3.9", which makes the screens redo their predictions for that release.
func (a *app) releaseCommand() ui.Command {
	var names []string
	for _, r := range slices.Backward(releases.All) {
		names = append(names, r.String())
	}
	return ui.Command{Name: "kafka", Args: "RELEASE", Help: "predict starts and leaders for this release; no argument resets it",
		Complete: oneOf(names...),
		Run: func(arg string, _ ui.Control) error {
			v := a.opt.Kafka
			if arg != "" {
				var err error
				if v, err = broker.ParseVersion(arg); err != nil {
					return err
				}
			}
			a.session.Kafka = v
			if v.Newer() {
				a.inform("Kafka " + v.String() + " is newer than this kafsck, which uses its model of Kafka " + broker.Latest.String())
			} else if _, given := a.session.Release(); given {
				a.inform("starts and leaders are predicted for Kafka " + v.String())
			} else {
				a.inform("predictions use the release that the files show, or else Kafka " + broker.Latest.String())
			}
			for _, e := range a.stack {
				if _, predicts := e.screen.(state.Predictor); predicts {
					e.reload()
				}
			}
			return nil
		}}
}

package tui

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/broker"
)

// globalCommands hold on every screen.
func (a *app) globalCommands() []command {
	simple := func(name, help string, do func()) command {
		return command{name: name, help: help, run: func(string, control) (task, error) { do(); return nil, nil }}
	}
	list := []command{
		simple("quit", "leave", func() { a.quit() }),
		simple("help", "keys and commands", func() { a.openHelp() }),
		simple("back", "the screen before", func() { a.move(-1) }),
		simple("forward", "the screen after", func() { a.move(1) }),
		{name: "theme", args: "dark|light|plain", help: "colours for a dark or a light background, or none",
			complete: oneOf("dark", "light", "plain"),
			run: func(arg string, _ control) (task, error) {
				st, ok := themeNamed(arg)
				if !ok {
					return nil, fmt.Errorf("want dark, light or plain")
				}
				a.styles = st
				return nil, nil
			}},
	}
	list = append(list, a.releaseCommand())
	if t, ok := a.top().screen.(sortable); ok {
		list = append(list, command{name: "sort", args: "COLUMN", help: "sort by a column; again: the other way; without one: as read",
			complete: func(arg string) []string { return withPrefix(t.columnNames(), arg) },
			run:      func(arg string, ctl control) (task, error) { return t.sortByName(arg, ctl) }})
	}
	list = append(list, simple("case", "the case: brokers and partitions", a.toCase))
	for _, d := range namedScreens {
		complete := func(arg string) []string { return a.completeArgument(d, arg) }
		list = append(list, command{name: string(d.name), args: d.args, help: d.help, complete: complete, run: func(arg string, _ control) (task, error) {
			s, err := a.openNamed(d, arg)
			if err == nil {
				a.push(s)
			}
			return nil, err
		}})
	}
	return list
}

// oneOf completes to fixed words.
func oneOf(items ...string) func(string) []string {
	return func(arg string) []string { return withPrefix(items, arg) }
}

func withPrefix(items []string, prefix string) []string {
	var out []string
	for _, w := range items {
		if strings.HasPrefix(w, prefix) {
			out = append(out, w)
		}
	}
	return out
}

// commandsOf are the commands that hold on a screen: its own first.
func (a *app) commandsOf(s screen) []command {
	var list []command
	if c, ok := s.(commander); ok {
		list = append(list, c.commands()...)
	}
	return append(list, a.globalCommands()...)
}

// completeCommand completes the command line.
func (a *app) completeCommand(text string) []string {
	name, arg, hasArg := strings.Cut(text, " ")
	var out []string
	for _, c := range a.commandsOf(a.top().screen) {
		switch {
		case !hasArg && strings.HasPrefix(c.name, name):
			if c.args != "" {
				out = append(out, c.name+" ")
			} else {
				out = append(out, c.name)
			}
		case hasArg && c.name == name && c.complete != nil:
			for _, v := range c.complete(strings.TrimLeft(arg, " ")) {
				out = append(out, name+" "+v)
			}
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// runCommand runs a command line. An unambiguous beginning of a name will do.
func (a *app) runCommand(text string) error {
	name, arg, _ := strings.Cut(strings.TrimSpace(text), " ")
	if name == "" {
		return nil
	}
	e := a.top()
	list := a.commandsOf(e.screen)
	i := slices.IndexFunc(list, func(c command) bool { return c.name == name })
	if i < 0 {
		var near []string
		for k, c := range list {
			if strings.HasPrefix(c.name, name) {
				i = k
				near = append(near, c.name)
			}
		}
		if len(near) > 1 {
			return fmt.Errorf("%s may be %s", name, strings.Join(near, ", "))
		}
	}
	if i < 0 {
		return fmt.Errorf("there is no command %s here; ? lists them", name)
	}
	w, err := list[i].run(strings.TrimSpace(arg), e)
	if err != nil {
		return err
	}
	a.launch(e, w)
	return nil
}

// releaseCommand is ":kafka 3.9": screens that predict do it again when they are seen next.
func (a *app) releaseCommand() command {
	return command{name: "kafka", args: "RELEASE", help: "predict starts and leaders for this release; none: as at first",
		complete: oneOf("4.3", "4.2", "4.1", "4.0", "3.9", "3.6", "3.3", "3.0", "2.8", "2.4", "2.0", "1.1", "1.0", "0.11", "0.10", "0.9", "0.8"),
		run: func(arg string, _ control) (task, error) {
			v := a.opt.Kafka
			if arg != "" {
				var err error
				if v, err = broker.ParseVersion(arg); err != nil {
					return nil, err
				}
			}
			a.session.kafka = v
			if _, given := a.session.release(); given {
				a.notify(levelOK, "starts and leaders are predicted for Kafka "+v.String())
			} else {
				a.notify(levelOK, "starts and leaders are predicted as the files tell, else for Kafka "+broker.Latest.String())
			}
			a.refresh(a.top())
			return nil, nil
		}}
}

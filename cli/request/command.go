package request

import (
	"slices"
	"strings"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/cli/statement"
	"kafsck/format/archive"
	"kafsck/internal/visible"
)

// Command returns the command line of a verb on the same inputs. It repeats the flags that select inputs, leaders and
// evidence, so that both commands give the same answer. The extra words follow the verb.
func (r *Request) Command(verb string, extra ...string) string {
	words := []string{"kafsck"}
	if verb != "" {
		words = append(words, verb)
	}
	words = append(words, extra...)
	words = append(words, r.Flags(r.Verbs.Named(words[1:]...), extra...)...)
	words = append(words, r.Resources.Words()...)
	if r.Folder != nil && slices.Contains(extra, "--keep") {
		return visible.Command(words...) // that flag names the folder already
	}
	return visible.Command(append(words, r.TypedPaths()...)...)
}

// Flags returns the statements that a verb needs beside the words in extra, for the same answer on the same PATHs.
func (r *Request) Flags(verb string, extra ...string) []string {
	return r.Verbs.Carried(r.repeated, verb, extra).Words()
}

// Repeated returns the statements that a further command on the same PATHs needs.
func (r *Request) Repeated() statement.List { return r.repeated }

// TypedPaths returns the PATHs for a further command.
func (r *Request) TypedPaths() (paths []string) {
	given := r.Paths
	if r.properties.haveCommonLog && slices.Equal(given, r.properties.dirs) {
		given = []string{r.properties.file}
	}
	if r.Folder != nil {
		given = []string{r.Folder.Path}
	}
	if slices.ContainsFunc(given, archive.IsPipe) { // no later command can read it again
		return []string{"LOGDIR..."}
	}
	for _, path := range given {
		paths = append(paths, input.NotFlag(path))
	}
	return paths
}

// OutDir returns the folder for the files that the steps write.
func (r *Request) OutDir() string {
	if r.Folder != nil {
		return r.Folder.Path
	}
	return console.OutsideOf(slices.Concat(r.Paths, r.logDirs))
}

// Without returns a copy whose commands do not repeat some flags.
func (r *Request) Without(flags ...statement.Flag) *Request {
	c := *r
	c.repeated = r.repeated.Where(func(s statement.Statement) bool { return !slices.Contains(flags, s.Flag) })
	return &c
}

// On returns a copy whose commands name other PATHs, unless they name the incident's folder.
func (r *Request) On(paths ...string) *Request {
	c := *r
	c.Paths = paths
	return &c
}

// CommandsOnDisk returns a function like Command, which unpacks archives before a verb that needs directories. u is nil if
// there are no archives. With bundles, a verb that needs the files has to run on the broker.
func (r *Request) CommandsOnDisk(u *input.Unpacked, bundles bool) func(verb string, extra ...string) string {
	return func(verb string, extra ...string) string {
		own := append([]string{verb}, extra...)
		switch {
		case bundles && input.NeedsFiles(strings.Join(own, " ")):
			portable := r.InForce().Where(func(s statement.Statement) bool { return s.Flag.Row().Portable })
			own = append(own, r.Verbs.Carried(portable, r.Verbs.Named(own...), extra).Words()...)
			return "kafsck " + visible.Command(own...) + " LOGDIR...  # on the stopped broker, or on copies of its files"
		case u != nil && input.NeedsDisk([]string{verb}, among(extra)):
			return strings.Join(u.Steps, " && ") + " && " + r.unpacked(u).Command(verb, extra...)
		}
		return r.Command(verb, extra...)
	}
}

// unpacked returns a copy whose commands name the directories into which the archives are unpacked.
func (r *Request) unpacked(u *input.Unpacked) *Request {
	c := r.Without(statement.Manifest) // it lists the archives
	c.Folder = nil
	c.Paths = u.Paths
	for i, s := range c.repeated {
		if s.Flag == statement.Broker {
			id, dir, _ := strings.Cut(s.Value, "=")
			c.repeated[i].Value = id + "=" + u.BrokerDirs[dir]
		}
	}
	return c
}

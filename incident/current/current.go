// Package current decides once for each broker which of its log directories it uses, and which are earlier copies.
package current

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"kafsck/format/kraft"
	"kafsck/format/serverprops"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// Decide sets Broker.IsEarlier, and splits a broker whose directories only seemed to be its disks.
func Decide(inc *model.Inputs) {
	c := inc.Case
	var byNode lists.Groups[string, *logdir.LogDir]
	for _, d := range c.LogDirs() {
		d.IsListed = d.IsListed || isInProperties(inc.Options, d)
		if b := d.Broker; b.IDKnown && !b.IsEarlier {
			byNode.Add(b.ClusterID+"/"+b.String(), d)
		}
	}
	e := &evidence{Case: c, namedOrder: inc.Options.NamedOrder, metadata: map[*logdir.LogDir]*kraft.Log{}, ends: map[*logdir.Partition]logEnd{}}
	for _, dirs := range byNode.All {
		e.decide(inc, lists.Without(dirs, isBare))
		e.decideBare(dirs, e.byNamedOrder)
	}
	// Two logs without a broker are usually two replicas, so their order on the command line means nothing.
	e.decideBare(lists.Without(c.LogDirs(), func(d *logdir.LogDir) bool { return d.Broker.IDKnown }), nil)
}

func isBare(d *logdir.LogDir) bool { return d.Bare }

// decideBare orders two copies that have only partition directories, if the user has said which is which. orElse may be nil.
func (e *evidence) decideBare(dirs []*logdir.LogDir, orElse func(a, b *logdir.LogDir) decision) {
	if len(dirs) != 2 || len(lists.Filter(dirs, isBare)) != 2 {
		return
	}
	a, b := dirs[0], dirs[1]
	if a.Broker == b.Broker || !overlap(a, b) {
		return
	}
	x := byMomentInName(a, b)
	if x.earlier == nil && orElse != nil {
		x = orElse(a, b)
	}
	if x.earlier != nil {
		setApart(e.Case, lists.Without(dirs, func(d *logdir.LogDir) bool { return d == x.earlier }), []*logdir.LogDir{x.earlier}, x.why)
	}
}

// isInProperties reports whether --server-properties lists a directory at the place where it is.
func isInProperties(opt *model.Options, d *logdir.LogDir) bool {
	noVariables := func(string) (string, bool) { return "", false }
	for _, file := range opt.PropertyFiles {
		dirs, _ := serverprops.Settings(file.Values).DirsOnNode(noVariables) // An error means that they are on another machine.
		if d.HostPath != "" && slices.Contains(dirs, d.HostPath) {
			return true
		}
	}
	return false
}

func (e *evidence) decide(inc *model.Inputs, dirs []*logdir.LogDir) {
	var earlier []*logdir.LogDir
	var undecided [][2]*logdir.LogDir
	var why string
	isEarlier := func(d *logdir.LogDir) bool { return slices.Contains(earlier, d) }
	for i, a := range dirs {
		for _, b := range dirs[i+1:] {
			if (isEarlier(a) && isEarlier(b)) || !overlap(a, b) {
				continue
			}
			switch x := e.compare(a, b, dirs); {
			case x.earlier != nil:
				earlier = lists.AppendNew(earlier, x.earlier)
				why = x.why
			case a.Broker != b.Broker:
				undecided = append(undecided, [2]*logdir.LogDir{a, b})
			}
		}
	}
	if len(earlier) > 0 && len(earlier) == len(dirs) { // the comparisons contradict each other
		undecided = [][2]*logdir.LogDir{{dirs[0], dirs[1]}}
		earlier = nil
	}
	for _, pair := range undecided {
		if !isEarlier(pair[0]) && !isEarlier(pair[1]) {
			inc.AddError(pair[1].Path, errUndecided(pair[0], pair[1]))
		}
	}
	if len(earlier) == 0 {
		return
	}
	// Without a registered directory, even the newest copy would count as a further disk of its own backup.
	hasRegistered := slices.ContainsFunc(lists.Without(dirs, isEarlier), e.isRegistered)
	for _, d := range dirs {
		if hasRegistered && !isEarlier(d) && slices.ContainsFunc(earlier, func(old *logdir.LogDir) bool { return e.wentWith(d, old) }) {
			earlier = append(earlier, d)
		}
	}
	setApart(inc.Case, lists.Without(dirs, isEarlier), earlier, why)
}

// ErrUndecided is wrapped by the error for two copies of a broker whose order the files do not show.
var ErrUndecided = errors.New("nothing shows which is the earlier copy")

func errUndecided(a, b *logdir.LogDir) error {
	paths := []string{a.Input, b.Input}
	if a.Input == b.Input {
		paths = []string{cmp.Or(a.HostPath, a.Path), cmp.Or(b.HostPath, b.Path)}
	}
	return fmt.Errorf("%w of broker %s, %q or %q. Put copies into folders named before and after, or add .old to the name of the one "+
		"that the broker does not use. To see what has changed, name the earlier one first: %s",
		ErrUndecided, a.Broker, a.Path, b.Path, visible.Command(append([]string{"kafsck", "diff"}, paths...)...))
}

// overlap reports whether two directories are copies of one disk or have a log in common, so that no broker can start with both.
func overlap(a, b *logdir.LogDir) bool {
	isSameDisk := a.Broker != b.Broker && a.DirectoryID() != "" && a.DirectoryID() == b.DirectoryID()
	return isSameDisk || (a.Metadata != nil && b.Metadata != nil) || len(commonLogs(a, b)) > 0
}

func commonLogs(a, b *logdir.LogDir) (pairs [][2]*logdir.Partition) {
	live := map[string]*logdir.Partition{}
	for _, p := range lists.Filter(a.Partitions, isLive) {
		live[p.Name()] = p
	}
	for _, p := range lists.Filter(b.Partitions, isLive) {
		if other := live[p.Name()]; other != nil {
			pairs = append(pairs, [2]*logdir.Partition{other, p})
		}
	}
	return pairs
}

func isLive(p *logdir.Partition) bool { return p.State == logdir.Live }

// isReplaced reports whether other directories have most of the logs of d. Kafka does not create the logs of an offline disk anew.
func isReplaced(d *logdir.LogDir, all []*logdir.LogDir) bool {
	common := 0
	for _, other := range all {
		if other == d {
			continue
		}
		if d.Metadata != nil && other.Metadata != nil {
			return true
		}
		common += len(commonLogs(d, other))
	}
	return 2*common > len(lists.Filter(d.Partitions, isLive))
}

// setApart gives the earlier directories brokers of their own, after the current one.
func setApart(c *logdir.Case, current, earlier []*logdir.LogDir, why string) {
	home := current[0].Broker
	var copies []*logdir.Broker
	byOwner := map[*logdir.Broker]*logdir.Broker{}
	for _, d := range earlier {
		owner := d.Broker
		b := byOwner[owner]
		if b == nil || slices.ContainsFunc(b.Dirs, func(other *logdir.LogDir) bool { return overlap(d, other) }) {
			b = new(*owner)
			b.Dirs = nil
			b.IsEarlier = true
			b.Later = home
			byOwner[owner] = b
			copies = append(copies, b)
		}
		move(d, b)
	}
	for _, d := range current {
		if !slices.ContainsFunc(home.Dirs, func(other *logdir.LogDir) bool { return other == d || overlap(d, other) }) {
			move(d, home)
		}
	}
	c.Brokers = lists.Filter(c.Brokers, func(b *logdir.Broker) bool { return len(b.Dirs) > 0 })
	c.Brokers = slices.Insert(c.Brokers, slices.Index(c.Brokers, home)+1, copies...)

	paths := pathsOf(slices.Concat(current, earlier))
	c.Notes = lists.Without(c.Notes, func(n logdir.Note) bool {
		return n.Kind == logdir.NoteDuplicate && lists.ContainsAny(n.Paths, pathsOf(earlier))
	})
	user := words.If(home.IDKnown, "broker "+home.String(), "the broker")
	text := fmt.Sprintf("%s uses %s (after), and %s %s (before): %s", user, quoted(current), quoted(earlier), words.Plural(len(earlier), "is an earlier copy", "are earlier copies"), why)
	c.Notes = append(c.Notes, logdir.Note{Kind: logdir.NoteDuplicate, Paths: paths, Text: text})
}

func move(d *logdir.LogDir, to *logdir.Broker) {
	d.Broker.Dirs = lists.Without(d.Broker.Dirs, func(other *logdir.LogDir) bool { return other == d })
	d.Broker = to
	to.Dirs = append(to.Dirs, d)
}

func pathsOf(dirs []*logdir.LogDir) (paths []string) {
	for _, d := range dirs {
		paths = append(paths, d.Path)
	}
	return paths
}

func quoted(dirs []*logdir.LogDir) string {
	paths := pathsOf(dirs)
	for i, p := range paths {
		paths[i] = strconv.Quote(p)
	}
	return words.Some(paths, 3)
}

package input

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/cli/console"
	"kafsck/format/bundle"
	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/verdict"
)

// needFiles lists the verbs that need the real files, because a bundle does not hold enough for them.
var needFiles = []string{"repair epochs", "salvage", "dump", "grep", "stats", "txns", "predict start", "predict catchup"}

// NeedsFiles reports whether a command line, from its verb on, cannot work on a bundle.
func NeedsFiles(command string) bool {
	return slices.ContainsFunc(needFiles, func(v string) bool { return strings.HasPrefix(command, v) })
}

// RefuseBundlesForVerb returns an error if the running verb cannot work on a bundle among the inputs.
func RefuseBundlesForVerb(a *console.App, c *logdir.Case) error {
	verb := strings.Join(a.Verb, " ")
	if NeedsFiles(verb) {
		return RefuseBundles(c, "kafsck "+verb)
	}
	return nil
}

// RefuseBundles returns an error if there is a bundle among the inputs. The argument what names the
// command or flag that needs the real files.
func RefuseBundles(c *logdir.Case, what string) error {
	for _, a := range ArchivesOf(c) {
		if a.Bundle != nil && !a.Bundle.Prestart {
			return exit.Usagef("%s is a bundle, and %s needs the real files", a.Bundle.Name, what).
				Hint("run it on the broker, or on copies of the affected partition directories and the files next to them")
		}
	}
	return nil
}

// HasQuickBundle reports whether a bundle among the inputs was collected with --quick.
func HasQuickBundle(c *logdir.Case) bool {
	return slices.ContainsFunc(c.Brokers, func(b *logdir.Broker) bool {
		d := b.Dirs[0].Collected
		return d != nil && d.LogDir.Bundle.Quick
	})
}

// BundleFiles returns the files of the bundles among the inputs, and the paths of the directories that are in none.
func BundleFiles(c *logdir.Case) (bundles, dirs []string) {
	add := func(b *bundle.Bundle, hostPath string) {
		if b == nil {
			dirs = append(dirs, hostPath)
		} else if info, err := os.Stat(b.Path); err != nil || !info.Mode().IsRegular() {
			dirs = append(dirs, b.Path) // it lies in an archive
		} else {
			bundles = append(bundles, b.Path)
		}
	}
	for _, d := range c.LogDirs() {
		if d.Collected == nil {
			add(nil, d.HostPath)
		} else {
			add(d.Collected.LogDir.Bundle, "")
		}
		for _, p := range slices.Concat(PartitionsOf(d), d.FormerReplicas) {
			for _, end := range p.Prestart {
				if b := end.Origin.Bundle; b != nil && filepath.Dir(b.Path) != d.HostPath {
					add(b, "")
				}
			}
			if p.Collected == nil {
				continue
			}
			for _, l := range p.Collected.Supplements() {
				add(l.LogDir.Bundle, "")
			}
		}
	}
	for _, d := range c.ZooKeeper {
		add(d.Bundle, d.HostPath)
	}
	return lists.Distinct(bundles), lists.Distinct(dirs)
}

// BundledBrokers describes the brokers that are given as bundles.
func BundledBrokers(c *logdir.Case) (list []verdict.BundledBroker) {
	for _, b := range c.Brokers {
		if b.Dirs[0].Collected == nil {
			continue
		}
		in := b.Dirs[0].Collected.LogDir.Bundle
		x := verdict.BundledBroker{Name: b.String(), Bundle: strings.TrimSuffix(in.Name, bundle.Extension)}
		for _, d := range in.LogDirs {
			x.Dirs = append(x.Dirs, d.Source)
		}
		list = append(list, x)
	}
	return list
}

package input

import (
	"slices"
	"strings"

	"kafsck/internal/console"
	"kafsck/internal/exit"
	"kafsck/internal/verdict"
	"kafsck/logdir"
)

// needFiles are the verbs that read more than a bundle holds.
var needFiles = []string{"repair", "salvage", "dump", "txns", "predict start", "predict catchup"}

// RefuseBundlesForVerb returns an error if the running verb cannot work on a bundle among the inputs.
func RefuseBundlesForVerb(a *console.App, c *logdir.Case) error {
	verb := strings.Join(a.Verb, " ")
	if slices.ContainsFunc(needFiles, func(v string) bool { return strings.HasPrefix(verb, v) }) {
		return RefuseBundles(c, "kafsck "+verb)
	}
	return nil
}

// RefuseBundles returns an error if there is a bundle among the inputs. what needs the real files.
func RefuseBundles(c *logdir.Case, what string) error {
	for _, a := range ArchivesOf(c) {
		if a.Bundle != nil {
			return exit.Usagef("%s is a bundle, and %s needs the real files", a.Bundle.Name, what).
				Hint("run it on the broker, or on copies of the partition directories concerned and the files beside them")
		}
	}
	return nil
}

// BundleScope is verdict.BundleScope.
func BundleScope(c *logdir.Case) string { return verdict.BundleScope(c) }

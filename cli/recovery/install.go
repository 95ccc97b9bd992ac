package recovery

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"kafsck/cli/remote"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
)

var errCopyIsGone = errors.New("the copy of kafsck was gone at the next call, as in a container that is removed after each. Mount a Linux kafsck on its PATH")

// install offers to copy kafsck to the nodes that lack it, and returns the visits that can now be repeated.
func (r *recovery) install(ctx context.Context, visits []*visit) (installed []*visit, err error) {
	var nodes []*node
	binaries := map[*visit]*remote.Binary{}
	for _, v := range visits {
		absent, isAbsent := errors.AsType[*remote.Absent](v.err)
		if !isAbsent {
			continue
		}
		binaries[v] = r.client.BinaryFor(absent.Platform())
		if binaries[v] == nil {
			v.err = needsBinary(absent)
			continue
		}
		installed = append(installed, v)
		nodes = append(nodes, v.node)
	}
	if len(nodes) == 0 {
		return nil, nil
	}
	if !r.Yes {
		r.say("%s %s this version of kafsck. A copy would go into ~/.kafsck, or else into a temporary directory, and replace no installed one.",
			hostsOf(nodes), words.Plural(len(nodes), "lacks", "lack"))
	}
	if err := r.confirm(ctx, "Copy kafsck there?", true, nil); err != nil {
		return nil, err
	}
	r.inParallel("copying kafsck", installed, func(v *visit) (err error) {
		v.reply.Program, err = r.client.Install(ctx, binaries[v], v.Host, r.dirsOn(v.Host), v.meter)
		if err != nil {
			return fmt.Errorf("kafsck could not be copied there: %w", err)
		}
		return nil
	})
	installed = slices.DeleteFunc(installed, func(v *visit) bool { return v.err != nil })
	var paths []string
	for _, v := range installed {
		paths = append(paths, v.reply.Program)
	}
	if len(paths) > 0 {
		r.say("Copied kafsck to %s. It stays until you delete %s.", hostsOf(succeeded(installed)), words.Few(lists.Distinct(paths), maxNames))
	}
	return installed, nil
}

func needsBinary(node *remote.Absent) error {
	p := node.Platform()
	file := visible.Word("kafsck-" + p.OS + "-" + p.Arch)
	return fmt.Errorf("it is %s, and this program is for another platform. Add --node-binary FILE with the same release for that one, or build that file in the same source: CGO_ENABLED=0 GOOS=%s GOARCH=%s go build -o ../%s",
		node.System, visible.Word(p.OS), visible.Word(p.Arch), file)
}

// dirsOn returns the directories of all nodes on a host.
func (r *recovery) dirsOn(host string) (dirs []string) {
	for _, n := range r.nodes {
		if n.Host == host {
			dirs = append(dirs, n.Dirs...)
		}
	}
	return dirs
}

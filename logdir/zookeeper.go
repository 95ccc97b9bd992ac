package logdir

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// noteZooKeeper names a data directory of ZooKeeper, so that nobody takes it for evidence that was used.
func (d *discovery) noteZooKeeper(f *folder) {
	if path.Base(f.name) == "version-2" && slices.ContainsFunc(f.entries, func(e entry) bool {
		return strings.HasPrefix(e.name, "log.") || strings.HasPrefix(e.name, "snapshot.")
	}) {
		d.note(NoteZooKeeper, []string{f.shown}, fmt.Sprintf("%q holds ZooKeeper's data, which kafsck does not read. Keep it: it records the leaders and in-sync replicas", f.shown))
	}
}

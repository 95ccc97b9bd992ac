package logdir

import "strings"

// isRemoteMetadata reports whether a name is that of a partition directory of __remote_log_metadata.
func isRemoteMetadata(name string) bool { return strings.HasPrefix(name, "__remote_log_metadata-") }

// showsRemoteStorage reports whether only a broker with tiered storage has this name in a log directory.
func showsRemoteStorage(name string) bool { return name == indexCacheDir || isRemoteMetadata(name) }

// names lists a Partial log directory without opening any of its entries. A user who may read only the partition that
// was named gets no names.
func (d *LogDir) names() (names []string) {
	entries, _ := d.FS.ReadDir(d.Root)
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

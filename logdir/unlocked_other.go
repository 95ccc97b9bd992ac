//go:build !unix

package logdir

// UnlockedSinceMs returns what a bundle says. This system cannot show whether a broker holds a directory.
func (d *LogDir) UnlockedSinceMs() int64 {
	if d.Collected != nil {
		return d.Collected.LogDir.UnlockedSinceMs
	}
	return 0
}

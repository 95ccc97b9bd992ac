//go:build !linux

package logdir

import "kafsck/format/mounts"

// MountOf finds nothing, because only Linux identifies a boot and a mount.
func MountOf(string) (m mounts.Mount, found bool) { return m, false }

//go:build !linux

package apply

// Clone is not known here.
func (disk) Clone(from, to string) error { return errNoClone }

// SyncAll leaves the work to SyncFile and SyncDir.
func (disk) SyncAll(path string) error { return nil }

// isMountPoint leaves it to the comparison of devices.
func isMountPoint(dir string) bool { return false }

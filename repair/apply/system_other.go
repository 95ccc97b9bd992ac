//go:build !linux

package apply

// Clone is not supported on this platform.
func (disk) Clone(from, to string) error { return errNoClone }

// SyncAll leaves the work to SyncFile and SyncDir.
func (disk) SyncAll(path string) error { return nil }

// CopyAccess is not supported on this platform.
func (disk) CopyAccess(path, place string, isDir bool) error { return nil }

// confinesRenames returns false on this platform, so callers rely on comparing devices.
func confinesRenames(dir string) bool { return false }

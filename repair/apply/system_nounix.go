//go:build !unix

package apply

import "io/fs"

func chown(path string, as fs.FileInfo) error { return nil }

func belongsToRoot(fs.FileInfo) bool { return true }

// lockFile does nothing on this platform. The caller has already checked for a running broker.
func lockFile(path string) (release func(), err error) { return func() {}, nil }

func hasRoomBeside(around, dir string) bool { return true }

func mayOverwrite(info fs.FileInfo) (allocated int64, ok bool) { return info.Size(), false }

func mayNotWrite(dir string) bool { return false }

//go:build !unix

package logdir

import "io/fs"

// OwnerOf knows no owner on this system.
func OwnerOf(fs.FileInfo) Owner { return Owner{} }

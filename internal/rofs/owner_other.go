//go:build !unix

package rofs

import "io/fs"

// OwnerOf knows no owner on this system.
func OwnerOf(fs.FileInfo) (uid, gid uint32, isKnown bool) { return 0, 0, false }

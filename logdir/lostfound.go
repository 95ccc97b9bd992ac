// This file knows the names that a check of the file system gives to the files whose directory it has lost.

package logdir

import (
	"path/filepath"
	"strings"
)

// LostFoundName is that of the folder for such files, at the top of a file system.
const LostFoundName = "lost+found"

// IsLostFoundEntry reports whether a path ends in that folder and the number of an inode. e2fsck puts "#" before the number, and
// xfs_repair adds ".1" or more to a name that is taken.
func IsLostFoundEntry(path string) bool {
	number := strings.TrimPrefix(filepath.Base(path), "#")
	isNumber := strings.Trim(number, ".") != "" && strings.Trim(number, "0123456789.") == ""
	return isNumber && filepath.Base(filepath.Dir(path)) == LostFoundName
}

// Package repairrun connects package repair, which plans, with repair/apply, which writes: it saves
// and loads plan files, and maps the partition directories of kafsck repair epochs to its output.
package repairrun

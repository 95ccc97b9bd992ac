// Package archtest holds the architecture of this module as data and a test
// that fails when the code leaves it.
//
// The table (table_test.go) lists the folders from top to bottom. It also names
// the libraries and where they may be used, and the few packages that may change
// the file system. The test then reads the tree:
//
//   - a folder imports only those below it;
//   - every package must lie in a folder of the table, and have a doc comment;
//   - no file outside the writers names os.Create, os.Rename, the same on
//     *os.Root, or any other function that changes the file system;
//   - no product file imports "testing" or a package that has no business in
//     this program (os/exec, unsafe, …).
//
// Test files are exempt: they may import and write what they like.
//
// This package never ships: it holds only this comment and tests.
package archtest

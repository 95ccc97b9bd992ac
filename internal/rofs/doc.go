// Package rofs is the read-only file system through which kafsck reads a Kafka log directory.
//
// The inputs of a forensic tool are evidence. All access to them goes through [FS], which has no
// operation that could create, change, rename or remove anything, so no caller can do so by
// mistake. Two implementations:
//
//   - [Dir]: a directory on disk, through os.Root. A name or a symbolic link that leads out of the
//     directory is refused by the operating system calls themselves, also when a link is swapped
//     between a check and its use.
//   - [FromFS]: any fs.FS, for embedded data and tests.
//
// Only regular files are opened. Opening a named pipe waits for a writer and opening a device may
// do anything, so both are refused with [ErrNotRegular].
//
// A failed operation is an error, always an *fs.PathError that names the operation and the file; it
// is never turned into "no bytes there". A read that meets a bad sector fails with [BadSectors], and the
// disk is not asked for that sector again. [ZeroFilled] reads on after it.
//
// Names are slash-separated and relative, "." is the root. They are otherwise raw bytes: control
// characters and invalid UTF-8 pass through, escaping is the printer's job.
//
// This package never writes, never locks, never maps a file into memory, and knows nothing of Kafka.
package rofs

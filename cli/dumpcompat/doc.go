// Package dumpcompat runs kafsck dump --format kafka. It reads files as kafka-dump-log 4.3.1 or 4.4.0 does,
// mistakes included, so that standard output is identical. On standard error it says where that tool
// would throw or raise a false alarm. Run is the entry point.
package dumpcompat

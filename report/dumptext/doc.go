// Package dumptext prints decoded files for kafsck dump: NewDumpText for people, and NewKafka in the
// format of kafka-dump-log. Both stream, and keep nothing of a record once it is printed.
package dumptext

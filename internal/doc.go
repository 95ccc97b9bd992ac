// Package internal is the folder for helpers that import no other folder, and for the support of tests.
//
// The folder has these packages:
//
//	rofs         the read-only file system through which all logs are read
//	openfiles    the files that another process has open
//	outfile      writes the files that the user named
//	spill        working data beyond a limit on memory
//	budget       the memory and the jobs that the process may use
//	overlap      parallel work with results in order
//	wire         Kafka's primitive types
//	jsondepth    the limit on the nesting of JSON
//	spans        ranges of offsets
//	lists        operations on slices
//	lazy         regular expressions that are compiled at their first use
//	parse        the values that users type
//	words        numbers, plurals and lists for people
//	visible      makes text from a disk safe to show
//	quietterm    stops libraries from querying the terminal
//	exit         exit codes
//	steps        the steps of a runbook, and their layout
//	task         steps as values, for kafsck recover
//	decision     whether a node may start
//	releases     the releases of Kafka
//	buildinfo    the version of the program
//	archtest     tests the rules of the architecture
//	fixture      unpacks recordings, for tests
//	sweep        draws the cases of long tests
//	logtest      builds and damages log directories, for tests
//	rofstest     makes reads fail, for tests
//	historytest  the laws of the simulated histories
//	busytest     compares answers with what clients saw under load
package internal

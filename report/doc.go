// Package report prints kafsck's results, as text for people and as JSON Lines for programs
// (docs/reference/json.md). It reads no files and makes no judgements.
//
// The package itself holds [JSON] and the line types. Each family of verbs has a package for its text.
//
// Text gives the verdict first, then the evidence, then the next command. It says so whenever it
// omits something that JSON has. Offset ranges are half-open in values and JSON, and inclusive in
// text: "offsets 100–199".
//
// Every name, path, key and value from a disk passes through [kafsck/internal/visible.Escape], so that no input can move
// the cursor, colour the terminal or change the reading direction.
//
// The folder has these packages:
//
//	diagnosis   the verdict, loss, diff, check and epochs
//	repairs     plans and their results
//	election    predict leader
//	restart     predict start and predict catchup
//	timeline    history
//	clients     groups and txns
//	inventory   ls, and the results of manifest and export
//	dumptext    dump
//	statistics  stats
//	document    the report, as HTML or Markdown
//	page        what the text printers share
//	terminal    lays out text for a terminal
//	jsonline    the JSON lines that the commands and the browser share
//	record      one record in one line
//	recordtext  the records that Kafka itself writes
//	aligned     pairs the records of two copies
package report

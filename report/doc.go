// Package report prints kafsck's results, as text for people and as JSON Lines for programs
// (docs/reference/json.md). It reads no files and makes no judgements.
//
// The package itself holds [JSON] and the line types. The text printers, such as [Triage], are
// aliases of types in internal packages, one for each family of verbs.
//
// Text gives the verdict first, then the evidence, then the next command. It says so whenever it
// omits something that JSON has. Offset ranges are half-open in values and JSON, and inclusive in
// text: "offsets 100–199".
//
// Every name, path, key and value from a disk passes through [Escape], so that no input can move
// the cursor, colour the terminal or change the reading direction.
package report

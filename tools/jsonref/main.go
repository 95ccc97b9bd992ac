// Command jsonref generates the JSON reference and the JSON Schema of kafsck's output.
//
// Line types, field names and field types come from the Go structs that kafsck
// encodes. Their meanings come from descriptions.md, and the two must agree.
// Run it in the repository's root, as "make docs" does.
package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
)

const (
	descriptionsFile = "tools/jsonref/descriptions.md"
	referenceFile    = "docs/reference/json.md"
	schemaFile       = "docs/reference/schema.json"
)

func main() {
	check := flag.Bool("check", false, "write nothing; fail if the generated files are out of date")
	bare := flag.Bool("bare", false, "print the schema without descriptions, to pin a release")
	flag.Parse()
	if err := run(*check, *bare); err != nil {
		fmt.Fprintln(os.Stderr, "jsonref:", err)
		os.Exit(1)
	}
}

func run(check, bare bool) error {
	lines, err := loadLines()
	if err != nil {
		return err
	}
	if bare {
		return json.NewEncoder(os.Stdout).Encode(document(lines))
	}
	text, err := os.ReadFile(descriptionsFile)
	if err != nil {
		return err
	}
	page, err := describe(lines, string(text))
	if err != nil {
		return fmt.Errorf("%s does not match the code:\n%w", descriptionsFile, err)
	}
	encoded, err := json.MarshalIndent(document(lines), "", " ")
	if err != nil {
		return err
	}
	return errors.Join(emit(referenceFile, []byte(page), check), emit(schemaFile, append(encoded, '\n'), check))
}

func emit(path string, content []byte, check bool) error {
	if !check {
		return os.WriteFile(path, content, 0o644)
	}
	old, err := os.ReadFile(path)
	if err == nil && !bytes.Equal(old, content) {
		return fmt.Errorf("%s is out of date: run make docs", path)
	}
	return err
}

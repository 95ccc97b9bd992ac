package main

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"

	"kafsck/internal/historytest"
)

// readLines returns the lines of a file, without empty ones and comments.
func readLines(file string) ([]string, error) {
	text, err := os.ReadFile(file)
	var lines []string
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)
		if line != "" && !strings.HasPrefix(line, "#") {
			lines = append(lines, line)
		}
	}
	return lines, err
}

func writeLines(file string, lines []string) error {
	return os.WriteFile(file, []byte(strings.Join(lines, "\n")+"\n"), 0o644)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// save copies a history, its shapes and its loop to the new folder out/name.
func save(h *historytest.History, out, name string) error {
	truth, err := json.Marshal(h.Truth)
	if err != nil {
		return err
	}
	dir := filepath.Join(out, name)
	if err := errors.Join(os.MkdirAll(out, 0o755), os.Mkdir(dir, 0o755)); err != nil {
		return err
	}
	return errors.Join(
		historytest.CopyTree(h.Scratch, dir),
		os.WriteFile(filepath.Join(dir, "truth.json"), truth, 0o644),
		writeLines(filepath.Join(dir, "script.txt"), h.Script),
		writeLines(filepath.Join(dir, "story.txt"), h.Story))
}

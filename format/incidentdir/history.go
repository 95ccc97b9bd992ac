package incidentdir

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"kafsck/internal/outfile"
)

// RoundPrefix begins the name of each round of evidence.
const RoundPrefix = "evidence-"

// historyPrefix begins the name of each entry of the history. Earlier releases ignore such a file.
const historyPrefix = "history-"

// maxEntryBytes is far more than a file's name and a number take.
const maxEntryBytes = 4 << 10

// Entry records that a plan, an export or a receipt was written. No clock is needed to order entries, so the operator's
// machine and the brokers need not agree on the time.
type Entry struct {
	// File is the name within the folder.
	File string `json:"file"`
	// Round is the number of the newest round of evidence at that time.
	Round int `json:"round"`
}

// History returns the entries of a folder, oldest first. A damaged one is left out, so that its file counts as one from
// a release that kept no history.
func History(dir string) (list []Entry) {
	for _, path := range Files(filepath.Join(dir, Checksums), historyPrefix+"*.json") {
		if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Size() > maxEntryBytes {
			continue
		}
		var e Entry
		if text, err := os.ReadFile(path); err == nil && json.Unmarshal(text, &e) == nil {
			list = append(list, e)
		}
	}
	return list
}

// Record adds a file to the history of the incident's folder that it lies in, if there is one. It leaves alone a folder
// that no command has verified yet.
func Record(file string) error {
	dir, name := filepath.Split(filepath.Clean(file))
	dir = filepath.Clean(dir)
	if _, err := os.Stat(filepath.Join(dir, Checksums)); err != nil || !Is(dir) {
		return nil
	}
	var filled []string
	for _, path := range Files(dir, RoundPrefix+"*") {
		if len(Files(path, "[^.]*")) > 0 {
			filled = append(filled, path)
		}
	}
	text, err := json.Marshal(Entry{name, highestNumber(filled, RoundPrefix, "")})
	if err != nil {
		return err
	}
	dir = filepath.Join(dir, Checksums)
	number := highestNumber(Files(dir, historyPrefix+"*.json"), historyPrefix, ".json") + 1
	return outfile.Replace(filepath.Join(dir, fmt.Sprint(historyPrefix, number, ".json")), append(text, '\n'))
}

// highestNumber returns the highest number that stands between a prefix and a suffix in the names of some paths, or 0.
func highestNumber(paths []string, prefix, suffix string) (highest int) {
	for _, path := range paths {
		digits := strings.TrimSuffix(strings.TrimPrefix(filepath.Base(path), prefix), suffix)
		if n, err := strconv.Atoi(digits); err == nil {
			highest = max(highest, n)
		}
	}
	return highest
}

// Package folder reads and extends the folder of an incident, which holds all of its state as files:
//
//	incident.json      the format's version and the cluster's id
//	evidence-N/        the bundles or copies of one moment; source.json says where they came from
//	evidence-N.kept/   bundles of the log directories that lie outside the folder, with the records in danger
//	checksums/         the nodes, the moment and the checksums of each round, what each export has, and the history
//	stated-N/          what the operator has stated, and copies of the files that those flags named
//	lost.jsonl, ...    the exports, receipts, plans and patches that the steps have written
//	closed.jsonl       the losses of the first evidence, once the closing check has passed
//
// No file is ever replaced, so a command that is killed or repeated loses nothing. Enter and Add return the folder
// as one command uses it: its verified inputs, and the statements in force.
package folder

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"kafsck/cli/console"
	"kafsck/format/incidentdir"
	"kafsck/format/textfile"
	"kafsck/incident/model"
	"kafsck/internal/outfile"
)

const (
	headerType = "kafsck-incident"
	version    = 1
	// maxDocument is the size in bytes of the largest file of the folder's own that is read.
	maxDocument = 64 << 20
)

type header struct {
	Type      string `json:"type"`
	Version   int    `json:"version"`
	ClusterID string `json:"clusterId"`
	// Settings are for kafsck-restore.
	Settings []incidentdir.Settings `json:"settings,omitempty"`
}

// Folder is the folder of an incident.
type Folder struct {
	Path, ClusterID string
	// Rounds are in the order of their numbers. There is at least one, unless the folder has just been created.
	Rounds     []Round
	Statements []Stored

	// lastRound and inventoryVersion are the highest numbers that have been used.
	lastRound, inventoryVersion int
}

// Is reports whether a path is the folder of an incident.
func Is(path string) bool { return incidentdir.Is(path) }

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// Open reads the folder at path.
func Open(path string) (*Folder, error) {
	var h header
	if err := readDocument(filepath.Join(path, incidentdir.Header), &h); err != nil {
		return nil, err
	}
	if h.Type != headerType || h.Version != version {
		return nil, fmt.Errorf("%s is not the folder of an incident in version %d. If a later kafsck has written it, use that one", path, version)
	}
	f := &Folder{Path: filepath.Clean(path), ClusterID: h.ClusterID}
	return f, errors.Join(f.readRounds(), f.readStatements())
}

// Create makes a new folder, which must lie outside the inputs.
func Create(path string, cl *model.Cluster, inputs []string) (*Folder, error) {
	dir, err := console.CreateDir(path, inputs)
	if err != nil {
		return nil, err
	}
	defer dir.Discard()
	f := &Folder{Path: filepath.Clean(path), ClusterID: cl.ID}
	return f, commit(dir, incidentdir.Header, header{headerType, version, cl.ID, settingsOf(cl.State)})
}

// Beside returns the folders of a cluster's incidents in a directory, and a name for the next one.
func Beside(dir, clusterID string) (list []*Folder, next string) {
	return matching(dir, "incident-*", clusterID), unused(dir, "incident")
}

// Siblings returns the folders of a cluster's incidents in the directory that holds path, whatever their names.
// Hidden ones are still being written.
func Siblings(path, clusterID string) []*Folder {
	return matching(filepath.Dir(path), "[^.]*", clusterID)
}

func matching(dir, pattern, clusterID string) (list []*Folder) {
	for _, path := range incidentdir.Files(dir, pattern) {
		if f, err := Open(path); err == nil && f.ClusterID == clusterID {
			list = append(list, f)
		}
	}
	return list
}

// unused returns the path of the entry "stem-N" with the lowest number that is not taken.
func unused(dir, stem string) string {
	for n := 1; ; n++ {
		if path := filepath.Join(dir, fmt.Sprint(stem, "-", n)); !exists(path) {
			return path
		}
	}
}

// newest returns the entry of a directory that has the highest number in the place of %d. The number is 0 if there is none.
func newest(dir, format string) (path string, number int) {
	for _, file := range incidentdir.Files(dir, strings.Replace(format, "%d", "*", 1)) {
		var n int
		if _, err := fmt.Sscanf(filepath.Base(file), format, &n); err == nil && n > number {
			path = file
			number = n
		}
	}
	return path, number
}

// Files returns the entries whose names match the patterns, in the order in which they were numbered.
func (f *Folder) Files(patterns ...string) []string { return incidentdir.Files(f.Path, patterns...) }

// Receipts returns the receipts of the restores.
func (f *Folder) Receipts() []string { return incidentdir.Receipts(f.Path) }

// Closed reports whether the closing check has passed.
func (f *Folder) Closed() bool { return exists(filepath.Join(f.Path, incidentdir.Closed)) }

// Close records that the closing check has passed. losses is the output of kafsck loss --json on the first evidence.
func (f *Folder) Close(losses []byte) error {
	if f.Closed() {
		return nil
	}
	return writeFile(filepath.Join(f.Path, incidentdir.Closed), bytes.NewReader(losses))
}

func writeFile(path string, content io.Reader) error {
	file, err := outfile.Create(path)
	if err != nil {
		return err
	}
	defer file.Discard()
	if _, err := io.Copy(file, content); err != nil {
		return err
	}
	return file.Commit()
}

// commit adds a last file in JSON to a new directory, and makes the directory appear.
func commit(dir *outfile.Dir, name string, document any) error {
	text, err := json.MarshalIndent(document, "", " ")
	if err == nil {
		err = dir.WriteFile(name, bytes.NewReader(append(text, '\n')), time.Time{})
	}
	if err != nil {
		return err
	}
	return dir.Commit()
}

// copyInto copies a file, or the files below a folder, into a new directory.
func copyInto(dir *outfile.Dir, name, from string) error {
	info, err := os.Stat(from)
	if err != nil {
		return err
	}
	if info.IsDir() {
		entries, err := os.ReadDir(from)
		for _, e := range entries {
			if err == nil && (e.IsDir() || e.Type().IsRegular()) {
				err = copyInto(dir, name+"/"+e.Name(), filepath.Join(from, e.Name()))
			}
		}
		return err
	}
	file, err := os.Open(from)
	if err != nil {
		return err
	}
	defer file.Close()
	return dir.WriteFile(name, file, info.ModTime())
}

func readDocument(path string, into any) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	text, err := textfile.NewReader(file)
	if err == nil {
		err = json.NewDecoder(io.LimitReader(text, maxDocument)).Decode(into)
	}
	if err != nil {
		return fmt.Errorf("%s is damaged: %w. Copy the incident's folder again", path, err)
	}
	return nil
}

package folder

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/format/incidentdir"
	"kafsck/incident/model"
	"kafsck/internal/exit"
	"kafsck/segment"
)

func (p *Progress) readExports(named []string) error {
	files := p.filesOf(p.filesOf(named, incidentdir.Exports), incidentdir.Unproved)
	slices.SortStableFunc(files, func(a, b string) int { return p.run.placeOfExport(a).compare(p.run.placeOfExport(b)) })
	for _, name := range files {
		err := p.addExport(name, func() (*input.SavedFile, error) { return input.ReadSaved(name) })
		if err != nil && slices.Contains(named, name) {
			return exit.Usagef("--saved %s: %v", name, segment.PlainCause(err)).Hint("give the file that kafsck export --lost --out wrote")
		}
		if err != nil {
			p.app.Complain("warning: %s does not count as saved: %v", name, segment.PlainCause(err))
		}
	}
	return nil
}

// AddExport adds the export that this command has written to the progress, and to the folder's history.
func (p *Progress) AddExport(name string, read func() (*input.SavedFile, error)) error {
	p.run.Record(p.app, name)
	err := p.addExport(name, read)
	p.listAttempts()
	return err
}

// addExport adds an export to the progress. read gives its content, unless the folder remembers that.
func (p *Progress) addExport(name string, read func() (*input.SavedFile, error)) error {
	x, err := p.readSaved(name, read)
	if err == nil {
		err = x.ReadReceipt(name)
	}
	if err != nil {
		return err
	}
	if x.ClusterID != "" && !slices.ContainsFunc(p.inc.Clusters, func(cl *model.Cluster) bool { return cl.ID == "" || cl.ID == x.ClusterID }) {
		return errors.New("it is from another cluster, " + x.ClusterID)
	}
	if x.IsUnproved || slices.Contains(incidentdir.Unproved(filepath.Dir(name)), filepath.Clean(name)) {
		p.Unproved = append(p.Unproved, x.Export)
		return nil
	}
	p.Exports = append(p.Exports, x.Export)
	p.noteRestore(name, x)
	return nil
}

// readSaved parses an export of the folder only once. It is many times as large as the evidence.
func (p *Progress) readSaved(path string, read func() (*input.SavedFile, error)) (*input.SavedFile, error) {
	if p.run == nil || !console.Within(path, p.run.Path) {
		return read()
	}
	key, err := exportKey(path)
	if err != nil {
		return nil, err
	}
	const kind = "export"
	memo := p.run.newMemo(false)
	x := new(input.SavedFile)
	if memo.Load(kind, key, x) {
		x.File = path
		return x, nil
	}
	if x, err = read(); err != nil {
		return nil, err
	}
	memo.Store(kind, key, x)
	return x, nil
}

// exportKey identifies an export by the fingerprint and the modification time of each of its files.
func exportKey(path string) (string, error) {
	files := filesBelow(path)
	if len(files) == 0 {
		return "", errors.New("it has no file")
	}
	sum := sha256.New()
	for _, name := range slices.Sorted(maps.Keys(files)) {
		f, err := fingerprintOf(name, files[name].Size())
		if err != nil {
			return "", err
		}
		fmt.Fprintln(sum, f, files[name].ModTime().UnixNano())
	}
	return hex.EncodeToString(sum.Sum(nil)[:sha256.Size/2]), nil
}

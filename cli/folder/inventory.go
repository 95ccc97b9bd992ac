package folder

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/format/incidentdir"
	"kafsck/incident"
	"kafsck/internal/outfile"
)

// inventory is what a round had when it was read. A round that gains files gets another one, and the newest counts.
type inventory struct {
	Round  int      `json:"round"`
	Moment Moment   `json:"moment"`
	Nodes  []string `json:"nodes"`
	// Replaceable is set for later evidence in which no broker waits for a start. Newer evidence can take its place.
	Replaceable bool `json:"replaceable"`
	// Files has the files of the round and of its kept folders, by their slash-separated paths in the incident's folder.
	Files map[string]entry `json:"files"`
}

// entry is a file of an inventory.
type entry struct {
	fingerprint
	// Supplement is set for a bundle that the steps can collect again, as long as its broker has the records.
	Supplement bool `json:"supplement,omitempty"`
}

const inventoryName = roundPrefix + "%d.%d.json"

// readInventories returns the newest inventory of each round.
func (f *Folder) readInventories() (map[int]*inventory, error) {
	newest := map[int]*inventory{}
	for _, path := range slices.Backward(f.Files(incidentdir.Checksums + "/*.json")) {
		var round, version int
		if _, err := fmt.Sscanf(filepath.Base(path), inventoryName, &round, &version); err != nil || newest[round] != nil {
			continue
		}
		x := new(inventory)
		if err := readDocument(path, x); err != nil {
			return nil, err
		}
		isForeign := func(name string) bool { return !filepath.IsLocal(name) }
		if x.Round != round || slices.ContainsFunc(slices.Collect(maps.Keys(x.Files)), isForeign) {
			return nil, fmt.Errorf("%s does not have the checksums of %s. Copy the incident's folder again", path, f.roundDir(round))
		}
		newest[round] = x
		f.inventoryVersion = max(f.inventoryVersion, version)
	}
	return newest, nil
}

// scan finds the files that a round has now.
func (r *Round) scan(checkOwn, checkKept bundleCheck) {
	r.seen.Round = r.number
	r.seen.Files = map[string]entry{}
	r.damaged = nil
	r.scanDir(r.Dir, checkOwn)
	for _, kept := range r.kept {
		r.scanDir(kept, checkKept)
	}
	slices.Sort(r.damaged)
}

// scanDir adds the files of a directory. check is nil for bundles that this command has just written and hashed.
func (r *Round) scanDir(dir string, check bundleCheck) {
	for path, info := range filesBelow(dir) {
		// Kafka derives its indexes from the log, and an interrupted collection is resumed under another name.
		if strings.HasSuffix(path, "index") || strings.HasSuffix(path, ".partial") {
			continue
		}
		var e entry
		var err error
		e.fingerprint, err = fingerprintOf(path, info.Size())
		if err == nil && isBundle(path) && check != nil {
			e.Supplement, err = check(path, info.Size())
		}
		if err != nil {
			r.damaged = append(r.damaged, path)
			continue
		}
		e.Supplement = e.Supplement && dir == r.Dir
		r.seen.Files[r.nameOf(path)] = e
	}
}

// nameOf returns the name of a file in an inventory, and pathOf is the reverse.
func (r *Round) nameOf(path string) string {
	name, _ := filepath.Rel(filepath.Dir(r.Dir), path) // both begin with the folder's path
	return filepath.ToSlash(name)
}

func (r *Round) pathOf(name string) string { return filepath.Join(filepath.Dir(r.Dir), name) }

// describe notes the nodes and the moment of a round's inputs.
func (r *Round) describe(inc *incident.Incident) {
	r.seen.Moment = MomentOf(inc)
	r.seen.Nodes = nil
	for _, b := range inc.Case.Brokers {
		r.seen.Nodes = append(r.seen.Nodes, b.String())
	}
}

// isRecorded reports whether the folder has an inventory of the round's present files.
func (r *Round) isRecorded() bool {
	return r.recorded != nil && maps.Equal(r.recorded.Files, r.seen.Files)
}

// recordRounds writes an inventory of each round that is new or has changed.
func (r *Run) recordRounds() error {
	for i := range r.Rounds {
		round := &r.Rounds[i]
		if round.isRecorded() && round.recorded.Replaceable == round.seen.Replaceable {
			continue
		}
		r.inventoryVersion++
		if err := r.remember(fmt.Sprintf(inventoryName, round.number, r.inventoryVersion), round.seen); err != nil {
			return err
		}
		round.recorded = new(round.seen)
		round.recorded.Files = maps.Clone(round.seen.Files)
	}
	return nil
}

// remember writes a document into the folder of checksums, unless the incident is closed. It is no error if another
// command was faster.
func (f *Folder) remember(name string, document any) error {
	if f.Closed() {
		return nil
	}
	path := filepath.Join(f.Path, incidentdir.Checksums)
	if !exists(path) {
		dir, err := outfile.NewDir(path)
		if err == nil {
			defer dir.Discard()
			err = dir.Commit()
		}
		if !exists(path) {
			return err
		}
	}
	text, err := json.Marshal(document)
	if err == nil {
		err = writeFile(filepath.Join(path, name), bytes.NewReader(append(text, '\n')))
	}
	if errors.Is(err, outfile.ErrExists) {
		return nil
	}
	return err
}

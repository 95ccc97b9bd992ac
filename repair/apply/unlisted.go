package apply

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"

	"kafsck/repair/plan"
)

// unlistedInputs finds the inputs that a patch's plan does not list individually. These are the closed segments, which
// must match the plan's summary, and the contents of the foreign folders that the patch moves into the backup.
func (p *Patch) unlistedInputs() (inputs []plan.PlanInput, err error) {
	for _, c := range p.Plan.Closed {
		root := p.Plan.Roots[c.Root].Path
		files, err := closedFiles(root, c)
		if err != nil {
			return nil, err
		}
		for i := range files {
			files[i].ModifiedUs = 0 // the plan has only their sizes
		}
		if c.Describe(files) != c {
			return nil, refused("%s has changed since the plan was made: files before %s were added, removed or resized. Make a new plan; nothing was written",
				filepath.Join(root, c.Dir()), path.Base(c.Before))
		}
		inputs = append(inputs, files...)
	}
	for _, a := range p.Plan.Actions {
		for _, e := range a.Edits {
			if !a.MovesForeignFolders() || slices.Contains(p.folders(a.Root), e.File) {
				continue
			}
			files, err := filesBelow(p.Plan.Roots[a.Root].Path, a.Root, e.File)
			if err != nil {
				return nil, err
			}
			inputs = append(inputs, files...)
		}
	}
	return inputs, nil
}

// closedFiles lists the files that c stands for, as they are now in the log directory host.
func closedFiles(host string, c plan.ClosedSegments) ([]plan.PlanInput, error) {
	files, err := filesBelow(host, c.Root, c.Dir())
	return slices.DeleteFunc(files, func(in plan.PlanInput) bool { return parent(in.File) != c.Dir() || in.File >= c.Before }), err
}

// filesBelow lists the regular files below a folder of the log directory host. The folder need not exist, because an
// interrupted run may have moved it.
func filesBelow(host string, root int, folder string) (files []plan.PlanInput, err error) {
	err = fs.WalkDir(os.DirFS(host), folder, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() || name == folder {
			return err
		}
		info, err := entry.Info()
		if err == nil {
			files = append(files, plan.PlanInput{Root: root, File: name, Size: info.Size(), SHA256: plan.NotHashed, ModifiedUs: info.ModTime().UnixMicro()})
		}
		return err
	})
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s: %w", host, err)
	}
	return files, nil
}

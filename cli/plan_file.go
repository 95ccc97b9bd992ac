package cli

import (
	"kafsck/internal/outfile"
	"kafsck/repair"
)

// planFile is the document that a plan is written to; nil: none was asked for.
type planFile struct {
	name string
	file *outfile.File
}

// newPlanFile begins the document name, "" none: before anything is read, so that a refusal costs
// nothing. Close it whatever happens; without write it then never was there.
func newPlanFile(name string, inputs []string) (*planFile, error) {
	if name == "" {
		return nil, nil
	}
	file, err := createFile(name, inputs)
	return &planFile{name, file}, err
}

// write writes the plan.
func (f *planFile) write(plan *repair.Plan) error {
	if f == nil {
		return nil
	}
	b, err := plan.Encode()
	if err != nil {
		return err
	}
	if _, err := f.file.Write(b); err != nil {
		return err
	}
	return refuseExisting(f.name, f.file.Commit())
}

func (f *planFile) close() {
	if f != nil && f.file != nil {
		f.file.Discard()
	}
}

package assemble

import (
	"fmt"
	"io"

	"kafsck/incident/logstart"
	"kafsck/incident/model"
	"kafsck/incident/reader"
	"kafsck/internal/lists"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/repair/plan"
	"kafsck/replica"
)

// FetchedFile names the batches that the leader of a partition has sent.
func FetchedFile(partition string) string { return partition + "/fetched.log" }

// FetchedCopy reads those batches as a copy from which pieces can be taken. from is the first offset that was asked for. It
// returns nil if a read fails.
func (b *Planner) FetchedCopy(fsys rofs.FS, p *model.Partition, from int64) *model.Copy {
	c, err := reader.FetchedCopy(b.Ctx, fsys, FetchedFile(p.Name), p, from, replica.Options{})
	if !b.Check(err) {
		return nil
	}
	logstart.Judge(p, c)
	if b.ByDir[c.Dir] == nil {
		spec := plan.Root{Name: b.UniqueName("leader-" + c.Broker.Name), Path: c.Dir, Broker: new(c.Broker.ID), Fetched: true}
		b.ByDir[c.Dir] = b.AddRoot(spec, &logdir.LogDir{FS: fsys})
	}
	return c
}

// fetchedInputs returns the inputs of a root with such batches. No other process can open them, so they need no hash.
func (b *Planner) fetchedInputs(t *Target) (inputs []plan.PlanInput) {
	for _, name := range lists.SortedKeys(t.Inputs) {
		if info, err := t.Dir.FS.Lstat(name); b.Check(err) {
			inputs = append(inputs, plan.PlanInput{Root: t.Index, File: name, Size: info.Size(), SHA256: plan.NotHashed})
		}
	}
	return inputs
}

// Joined is the content of a planned file, which is read without being written.
type Joined struct {
	parts []*io.SectionReader
	files map[*logdir.File]rofs.File
	Size  int64
}

// Join opens the files of some ranges, none of which is in a bundle.
func Join(ranges []FileRange) (*Joined, error) {
	j := &Joined{files: map[*logdir.File]rofs.File{}}
	for _, x := range ranges {
		if j.files[x.File] == nil {
			f, err := x.File.Open()
			if err != nil {
				j.Close()
				return nil, fmt.Errorf("%s: %w", x.File.Path, err)
			}
			j.files[x.File] = f
		}
		j.parts = append(j.parts, io.NewSectionReader(j.files[x.File], x.From, x.To-x.From))
		j.Size += x.To - x.From
	}
	return j, nil
}

func (j *Joined) ReadAt(p []byte, at int64) (n int, err error) {
	for _, part := range j.parts {
		if at >= part.Size() {
			at -= part.Size()
			continue
		}
		wanted := int(min(int64(len(p)-n), part.Size()-at))
		got, err := part.ReadAt(p[n:n+wanted], at)
		n += got
		if got < wanted {
			return n, err
		}
		if n == len(p) {
			return n, nil
		}
		at = 0
	}
	return n, io.EOF
}

// Close closes the files.
func (j *Joined) Close() {
	for _, f := range j.files {
		f.Close()
	}
}

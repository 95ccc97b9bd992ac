package apply

import (
	"cmp"
	"context"
	"os"
	"path"
	"slices"

	"kafsck/internal/rofs"
	"kafsck/repair/plan"
)

// writeTexts writes the files whose full text is in the plan.
func (x *run) writeTexts(ctx context.Context) error {
	for _, t := range x.l.files {
		if t.edit == nil || !slices.Contains([]plan.Op{plan.Write, plan.Line, plan.Generate, plan.WriteMetadata}, t.edit.Op) {
			continue
		}
		text, err := x.text(t)
		if err != nil {
			return err
		}
		f, err := x.create(t)
		if err != nil {
			return err
		}
		_, err = f.Write(text)
		if err := cmp.Or(err, f.Close()); err != nil {
			return err
		}
		if err := x.finish(ctx, t); err != nil {
			return err
		}
		x.count(&x.done.Files.Written)
	}
	return nil
}

// text returns the content of a file for which the plan has the full text or line edits.
func (x *run) text(t *target) ([]byte, error) {
	if t.edit.Op == plan.Write {
		return []byte(*t.edit.Text), nil
	}
	if t.edit.Op == plan.WriteMetadata {
		return x.l.plan.MetadataContent(path.Base(t.file)), nil
	}
	if t.edit.Op == plan.Generate {
		var log []byte
		for i := range t.edit.Batches {
			log = t.edit.Batches[i].Append(log)
		}
		return log, nil
	}
	var old []byte
	if in := t.root.inputs[t.file]; in != nil {
		b, err := rofs.ReadFile(t.root.fsys, t.root.inside(t.file), maxText)
		if err != nil {
			return nil, err
		}
		if in.SHA256 != plan.NotHashed && sumOfBytes(b) != in.SHA256 {
			return nil, changed(t.root, t.file, "its SHA-256 differs")
		}
		old = b
	}
	text, err := plan.EditLines(old, t.lines)
	if err != nil {
		return nil, nonsense("%s: %v", t.name(), err)
	}
	return text, nil
}

// maxText bounds the checkpoint files that are edited: discovery reads no larger ones.
const maxText = 16 << 20

// create begins a file of the result that is not copied.
func (x *run) create(t *target) (writer, error) {
	at := x.staged(t)
	if err := x.makeParents(at); err != nil {
		return nil, err
	}
	return x.sys.Create(at)
}

// finish gives a file its mode, owner and time, and notes its size and SHA-256.
func (x *run) finish(ctx context.Context, t *target) error {
	at := x.staged(t)
	if as := x.asOf(t); as != nil {
		if err := x.sys.CopyAttributes(at, as); err != nil {
			return err
		}
	}
	info, err := os.Lstat(at)
	if err != nil {
		return err
	}
	t.size = info.Size()
	t.sum, err = sumOf(ctx, at)
	return err
}

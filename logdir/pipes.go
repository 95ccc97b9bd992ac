package logdir

import "kafsck/format/archive"

// IsSegmentPipe reports whether a name stands for a pipe that begins with a record batch. It leaves the pipe unread.
func IsSegmentPipe(o *Opener, name string) bool {
	if o == nil || !archive.IsPipe(name) {
		return false
	}
	pipe, err := o.Pipe(name)
	return err == nil && startsWithBatch(pipe.Head().Bytes)
}

// pipeInput reads a pipe into a temporary file. Like any input that is not on disk, the result has no host path.
func (d *discovery) pipeInput(name string) (*input, error) {
	pipe, err := d.Opener.Pipe(name)
	if err != nil {
		return nil, err
	}
	fsys, err := pipe.Spooled()
	if err != nil {
		return nil, err
	}
	info, err := fsys.Lstat(pipe.Name)
	return &input{given: name, name: name, info: info, fsys: fsys}, err
}

func (in *input) isPipe() bool { return in.host == "" && in.info.Mode().IsRegular() }

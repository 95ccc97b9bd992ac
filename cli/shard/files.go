package shard

import (
	"context"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/format/textfile"
	"kafsck/segment"
)

// ReadFiles reads the outputs in files, folders, archives or standard input.
func ReadFiles(ctx context.Context, a *console.App, args []string) (outputs []*Output) {
	for _, arg := range args {
		names, err := input.TextFiles(a, arg)
		if err != nil {
			outputs = append(outputs, unreadable(arg, err))
		}
		for _, name := range names {
			if ctx.Err() != nil {
				return nil
			}
			outputs = append(outputs, readFile(a, name)...)
		}
	}
	return outputs
}

func readFile(a *console.App, name string) []*Output {
	f, err := input.OpenSide(a, name)
	if err != nil {
		return []*Output{unreadable(name, segment.PlainCause(err))}
	}
	defer f.Close()
	text, err := textfile.NewReader(f)
	if err != nil {
		return []*Output{unreadable(name, err)}
	}
	return read(name, text, a.Version)
}

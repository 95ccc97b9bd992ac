package input

import (
	"kafsck/cli/internal/console"
	"kafsck/incident"
	"kafsck/internal/base/exit"
	"kafsck/segment"
)

// ReadKnown reads the files of --known. It returns nil if there are none.
func ReadKnown(a *console.App, values []string) (*incident.KnownList, error) {
	if len(values) == 0 {
		return nil, nil
	}
	files, err := sideFiles(a, values...)
	if err != nil {
		return nil, exit.Usagef("--known: %v", err)
	}
	list := &incident.KnownList{}
	for _, file := range files {
		f, err := OpenSide(a, file.name)
		if err == nil {
			err = list.Read(file.name, f)
			f.Close()
		}
		if err != nil {
			return nil, exit.Usagef("--known %s: %v", file.name, segment.PlainCause(err)).
				Hint("--known takes a receipt of kafsck-restore, or a file written with kafsck loss --json PATH... > known.jsonl")
		}
	}
	return list, nil
}

package input

import (
	"kafsck/cli/console"
	"kafsck/format/incidentdir"
	"kafsck/incident/knownfile"
	"kafsck/internal/exit"
	"kafsck/segment"
)

// ReadKnown reads the files of --known. It returns nil if there are none.
func ReadKnown(a *console.App, values []string) (*knownfile.List, error) {
	if len(values) == 0 {
		return nil, nil
	}
	list := &knownfile.List{}
	return list, AddKnown(a, list, values...)
}

// AddKnown adds files to a list. The folder of an incident stands for its receipts and recorded losses.
func AddKnown(a *console.App, list *knownfile.List, values ...string) error {
	var names []string
	for _, value := range values {
		if incidentdir.Is(value) {
			names = append(names, incidentdir.Known(value)...)
		} else {
			names = append(names, value)
		}
	}
	files, err := sideFiles(a, names...)
	if err != nil {
		return exit.Usagef("--known: %v", err)
	}
	for _, file := range files {
		f, err := OpenSide(a, file.name)
		if err == nil {
			err = list.Read(file.name, f)
			f.Close()
		}
		if err != nil {
			return exit.Usagef("--known %s: %v", file.name, segment.PlainCause(err)).
				Hint("--known takes a receipt of kafsck-restore, or a file written with kafsck loss --json PATH... > known.jsonl")
		}
	}
	return nil
}

package cli

import (
	"errors"
	"fmt"
	"os"

	"kafsck/internal/outfile"
)

// createFile begins a file that the user named. It must not exist or lie in one of the inputs.
func createFile(name string, inputs []string) (*outfile.File, error) {
	return create(name, inputs, outfile.Create)
}

// createDir is createFile for a directory, which may exist if it is empty.
func createDir(name string, inputs []string) (*outfile.Dir, error) {
	return create(name, inputs, outfile.NewDir)
}

func create[T any](name string, inputs []string, begin func(string) (*T, error)) (*T, error) {
	for _, p := range inputs {
		// If the parent of name is missing, begin reports that.
		if inside, _ := outfile.Inside(name, p); inside || within(name, p) {
			return nil, &failure{exitRefused, fmt.Errorf("%s lies below the input %s, which is never changed; nothing was written", name, p)}
		}
	}
	out, err := begin(name)
	return out, refuseExisting(name, err)
}

// refuseExisting turns outfile.ErrExists into a refusal, and returns other errors unchanged.
func refuseExisting(name string, err error) error {
	if !errors.Is(err, outfile.ErrExists) {
		return err
	}
	if entries, _ := os.ReadDir(name); len(entries) > 0 {
		return &failure{exitRefused, fmt.Errorf("%s exists and is not empty: choose a new name; nothing was written", name)}
	}
	return &failure{exitRefused, fmt.Errorf("%s exists; nothing was written", name)}
}

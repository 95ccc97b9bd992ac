package folder

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
)

const nodesName = "nodes-%d.json"

// ReadNodes decodes the nodes that a folder remembers, if any.
func ReadNodes(dir string, into any) error {
	if path, number := newest(dir, nodesName); number > 0 {
		return readDocument(path, into)
	}
	return nil
}

// WriteNodes makes a folder remember the nodes, unless they are unchanged.
func WriteNodes(dir string, document []byte) error {
	path, number := newest(dir, nodesName)
	if info, err := os.Stat(path); err == nil && info.Size() == int64(len(document)) {
		if old, _ := os.ReadFile(path); bytes.Equal(old, document) {
			return nil
		}
	}
	return writeFile(filepath.Join(dir, fmt.Sprintf(nodesName, number+1)), bytes.NewReader(document))
}

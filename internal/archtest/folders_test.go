package archtest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestEachFolderListsItsPackages(t *testing.T) {
	for _, folder := range product.Folders {
		if folder == "." {
			continue
		}
		dir := filepath.Join("../..", folder)
		doc, err := os.ReadFile(filepath.Join(dir, "doc.go"))
		if err != nil {
			t.Fatal(err)
		}
		files, err := filepath.Glob(filepath.Join(dir, "*", "*.go"))
		if err != nil {
			t.Fatal(err)
		}
		seen := map[string]bool{"testdata": true}
		for _, file := range files {
			name := filepath.Base(filepath.Dir(file))
			if !seen[name] && !strings.Contains(string(doc), "//\t"+name+" ") {
				t.Errorf("%s/doc.go does not list the package %s", folder, name)
			}
			seen[name] = true
		}
	}
}

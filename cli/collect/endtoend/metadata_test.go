package endtoend

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/fixture"
)

// Most copies of the metadata log are only compared by their digests, which must change no answer.
func TestManyCopiesOfTheMetadata(t *testing.T) {
	const metadata = "/__cluster_metadata-0"
	root := fixture.Unpack(t, "unclean-election")
	stage := root + "/stage-b"
	identity := string(must(os.ReadFile(stage + "/broker-3/meta.properties")))
	addNode := func(id int, from string) string {
		dir := filepath.Join(stage, fmt.Sprint("broker-", id))
		must(0, os.CopyFS(dir+metadata, os.DirFS(from+metadata)))
		write(t, dir+"/meta.properties", []byte(strings.Replace(identity, "node.id=3", fmt.Sprint("node.id=", id), 1)))
		return dir + metadata + "/00000000000000000000.log"
	}
	for id := 40; id < 50; id++ {
		addNode(id, stage+"/broker-1")
	}
	addNode(50, stage+"/broker-2")
	damaged := addNode(51, stage+"/broker-1")
	data := must(os.ReadFile(damaged))
	data[len(data)/2] ^= 1
	write(t, damaged, data)
	// Node 50 gets the newest copy: the others lose their last batches.
	for _, id := range []string{"2", "3"} {
		name := stage + "/broker-" + id + metadata + "/00000000000000000000.log"
		must(0, os.Truncate(name, must(os.Stat(name)).Size()-500))
	}

	bundles := collectAll(t, stage)
	for name, want := range map[string]bool{"broker-50": true, "broker-51": false} {
		replayed := slices.ContainsFunc(unpack(must(os.ReadFile(filepath.Join(bundles, name+".kafsck")))), func(m member) bool {
			return strings.Contains(string(m.data), `"replayed":true,"digest":`)
		})
		if replayed != want {
			t.Errorf("%s: replayed is %v", name, replayed)
		}
	}
	got := kafsck(t, "--json", bundles).want(t, 1, `"cause":"unclean-election"`, "broker 50's metadata log", `"code":"metadata-log-damaged"`)
	sameLines(t, "verdict", comparable(got), comparable(kafsck(t, "--json", stage)))
	sameLines(t, "history", comparable(kafsck(t, "history", "--json", bundles)), comparable(kafsck(t, "history", "--json", stage)))
}

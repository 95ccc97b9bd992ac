package endtoend

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAFolderRemembersItsSearchOnlyForTheSameEvidence(t *testing.T) {
	old := longLog{to: 9010}
	leader := longLog{to: 20, forkAt: 10}
	folder := filepath.Join(t.TempDir(), "incident")
	kafsck(t, "--keep", folder, writeCluster(t, old, leader)).want(t, 1)
	collectInto(t, writeCluster(t, leader, leader), folder+"/evidence-2", "")
	// Without metadata nothing shows the start, so only these two commands run the closing check.
	exportedRecords := func() int { return len(kafsck(t, "export", "--missing", folder).lines("record")) }
	searches := func() []string { return must(filepath.Glob(folder + "/checksums/search-*")) }
	want := func(when string, records, files int) {
		t.Helper()
		if got := exportedRecords(); got != records || len(searches()) != files {
			t.Fatalf("%s: %d missing records and %d remembered searches, want %d and %d", when, got, len(searches()), records, files)
		}
	}
	want("at first", 18000, 1)

	path := searches()[0]
	intact := must(os.ReadFile(path))
	wrong := bytes.ReplaceAll(intact, []byte("18000"), []byte("0"))
	write(t, path, wrong)
	want("with a damaged search", 18000, 1)
	if got := must(os.ReadFile(path)); !bytes.Equal(got, intact) {
		t.Errorf("the damaged search is now %s, want %s", got, intact)
	}

	// A wrong result with a right checksum shows who relies on it.
	var document struct{ Content json.RawMessage }
	must(0, json.Unmarshal(wrong, &document))
	key := strings.TrimSuffix(strings.TrimPrefix(filepath.Base(path), "search-"), ".json")
	write(t, path, fmt.Appendf(nil, `{"checksum":"%x","content":%s}`, sha256.Sum256(append([]byte(key), document.Content...)), document.Content))
	want("with a wrong search", 0, 1)
	kafsck(t, "--json", "--close", folder).want(t, 1, `"missing":18000`)

	leader.to++
	collectInto(t, writeCluster(t, leader, leader), folder+"/evidence-3", "")
	want("with newer evidence", 18000, 2)
}

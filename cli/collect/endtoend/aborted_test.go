package endtoend

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"kafsck/internal/logtest"
	"kafsck/replica"
)

// Both replicas have lost an aborted transaction, which is too old for the bundle of broker 2 to list.
func TestClosingCheckBelievesAnAbortThatOnlyOneCopyLists(t *testing.T) {
	stage := func(log string) string {
		dir := t.TempDir()
		spec := fmt.Sprintf("broker 1 ; clean ; topic t-0 ; segment 0 ; batch\n%[1]s\nbroker 2 ; clean ; topic t-0 ; segment 0 ; batch\n%[1]s", log)
		if err := os.CopyFS(dir, logtest.FS(t, spec)); err != nil {
			t.Fatal(err)
		}
		return dir
	}
	const aborted = "batch pid=7 pepoch=0 txn records=3 ; marker abort pid=7 pepoch=0\n"
	const committed = "batch pid=8 pepoch=0 txn ; marker commit pid=8 pepoch=0\n"
	first := stage(aborted + strings.Repeat(committed, 3*replica.MinBundledTransactions))
	bundles := collectAll(t, first, leastDetail["quick"]...)
	got := kafsck(t, "--leader", "t-0=1", "--before", first+"/broker-1", "--before", bundles+"/broker-2.kafsck", stage("batch epoch=1"))
	if !strings.Contains(got.out, "3 aborted") {
		t.Error(got.out, got.err)
	}
}

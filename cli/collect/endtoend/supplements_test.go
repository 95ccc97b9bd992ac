package endtoend

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
)

// A quick collection reads more of the broker that has restarted, so the equal replicas seem to differ in size.
func TestTailsHoldTheCopyThatTheExportOfADeletedTopicReads(t *testing.T) {
	t.Setenv("KAFSCK_QUICK_PROBE_BYTES", "1")
	stage := fixture.Unpack(t, "deleted-input/unclean-and-power")
	bundles := collectAll(t, stage, leastDetail["quick"]...)
	visit(t, stage, bundles, ".tails")
	got := kafsck(t, "export", "--deleted", bundles).lines("record")
	want := kafsck(t, "export", "--deleted", stage).lines("record")
	if len(got) != len(want) || len(want) == 0 {
		t.Errorf("the bundles give %d records, and the directories %d", len(got), len(want))
	}
}

// withoutBatches rewrites the only segment of a broker as the cleaner would, without the batches from one offset to another.
func withoutBatches(t *testing.T, stage string, id int, l longLog, from, to int64) {
	head := l
	head.to = from / 2
	tail := l
	tail.from = to / 2
	var data []byte
	for _, part := range []longLog{head, tail} {
		dir := t.TempDir()
		part.write(t, dir, id)
		data = append(data, must(os.ReadFile(fmt.Sprintf("%s/broker-%d/t-0/%s", dir, id, logtest.LogName(2*part.from))))...)
	}
	write(t, fmt.Sprintf("%s/broker-%d/t-0/%s", stage, id, logtest.LogName(0)), data)
}

func TestLostRecordsAreExportedAlthoughTheLeaderWasCleanedBetweenTwoBundles(t *testing.T) {
	leader := longLog{to: 20, forkAt: 10}
	stage := writeCluster(t, longLog{to: 15}, leader)
	bundles := collectAll(t, stage)
	withoutBatches(t, stage, 2, leader, 24, 28)
	collectInto(t, stage, bundles, ".records", "--records", "t-0:0-39")
	saved := kafsck(t, "export", "--lost", "--leader", "t-0=2", bundles).lines("record")
	if len(saved) != 10 {
		t.Errorf("%d of the 10 lost records are exported", len(saved))
	}
}

func TestLostRecordsComeFromTheSupplementThatHasThem(t *testing.T) {
	holder := longLog{to: 15}
	stage := writeCluster(t, holder, longLog{to: 20, forkAt: 10}, holder)
	bundles := collectAll(t, stage)
	withoutBatches(t, stage, 1, holder, 22, 26)
	collectInto(t, stage, bundles, ".records", "--records", "t-0:0-39")
	saved := kafsck(t, "export", "--lost", "--leader", "t-0=2", bundles).lines("record")
	if len(saved) != 10 {
		t.Errorf("%d of the 10 lost records are exported", len(saved))
	}
}

// The cleaner gives a batch another checksum when it removes some of its records.
func TestRewrittenBatchOfASupplementDoesNotStandForTheOriginal(t *testing.T) {
	holder := longLog{to: 15}
	stage := writeCluster(t, holder, longLog{to: 20, forkAt: 10}, holder)
	bundles := collectAll(t, stage)
	holder.rewritten = 12
	holder.write(t, stage, 1)
	collectInto(t, stage, bundles, ".records", "--records", "t-0:0-39")
	result := kafsck(t, "export", "--lost", "--leader", "t-0=2", bundles)
	if saved := result.lines("record"); len(saved) != 10 {
		t.Errorf("%d of the 10 lost records are exported: %s", len(saved), result.err)
	}
}

func TestDamagedBatchOfAnOlderSupplementDoesNotStandForTheRepairedOne(t *testing.T) {
	stage := writeCluster(t, longLog{to: 15}, longLog{to: 20, forkAt: 10})
	bundles := collectAll(t, stage)
	collectInto(t, stage, bundles, ".repaired", "--records", "t-0:0-39")
	segment := stage + "/broker-1/t-0/" + logtest.LogName(0)
	data := must(os.ReadFile(segment))
	data[len(data)-2]++
	write(t, segment, data)
	collectInto(t, stage, bundles, ".damaged", "--records", "t-0:0-39")
	result := kafsck(t, "export", "--lost", "--leader", "t-0=2", bundles)
	if saved := result.lines("record"); len(saved) != 10 {
		t.Errorf("%d of the 10 lost records are exported: %s", len(saved), result.err)
	}
}

// The supplement has a gap where the truncated log has new records, so no offset shows that the epochs differ.
func TestSupplementFromBeforeATruncationDoesNotCountForTheNewRecords(t *testing.T) {
	before := longLog{to: 30}
	stage := writeCluster(t, before)
	withoutBatches(t, stage, 1, before, 20, 50)
	old := collectAll(t, stage, "--records", "t-0:0-59")
	bundles := collectAll(t, writeCluster(t, longLog{to: 20, forkAt: 10}))
	write(t, filepath.Join(bundles, "old.kafsck"), must(os.ReadFile(filepath.Join(old, "broker-1.kafsck"))))
	if result := kafsck(t, "export", bundles); len(result.lines("left-out")) != 1 {
		t.Errorf("the export takes the records for collected: %s", result.err)
	}
}

func TestADirectoryThatTheBrokerHasRemovedIsAskedForOnce(t *testing.T) {
	stage := writeCluster(t, longLog{to: 20})
	deleted := stage + "/broker-1/t-0.5d45ec899b564ac99feeb6932acd0bcf-delete"
	must(0, os.CopyFS(deleted, os.DirFS(writeCluster(t, longLog{to: 15, forkAt: 10})+"/broker-1/t-0")))
	bundles := collectAll(t, stage)
	other := filepath.Dir(write(t, filepath.Join(t.TempDir(), "meta.properties"), must(os.ReadFile(stage+"/broker-1/meta.properties"))))
	out := filepath.Join(t.TempDir(), "tails.kafsck")
	reportsGone := func() bool {
		must(0, os.RemoveAll(out))
		// With a second path, a directory is shown under another name than it is opened by.
		r := kafsck(t, "collect", stage+"/broker-1", other, "--tails", bundles, "--out", out)
		return strings.Contains(r.err, "records at offsets 20–29 are gone")
	}
	if reportsGone() {
		t.Error("the records are reported as gone while the directory exists")
	}
	must(0, os.RemoveAll(deleted))
	if !reportsGone() {
		t.Error("the first visit does not report the records as gone")
	}
	must(0, os.Rename(out, filepath.Join(bundles, "tails.kafsck")))
	if reportsGone() {
		t.Error("the second visit asks for them again")
	}
}

package tui

import (
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/fixture"
)

// A segment, a partition or a metadata log opens on its records, and esc leads to the verdict.
func TestOneLogOpensOnItsRecords(t *testing.T) {
	broker := fixture.Unpack(t, "unclean-election/stage-b/broker-1")
	for _, path := range []string{"unclean-demo-0", "unclean-demo-0/00000000000000000000.log", "__cluster_metadata-0", "__cluster_metadata-0/00000000000000000000.log"} {
		s := opened(t, 80, 24, filepath.Join(broker, path))
		if got := selectedOffset(s); got != "0" {
			t.Errorf("%s opens at offset %s", path, got)
		}
		s.keys("esc").matches("NO DAMAGE: one|NOT COMPARED: cluster metadata only").keys("r").sees("── offset 0 of")
	}
	if s := opened(t, 80, 24, broker); s.app.at != 0 {
		t.Errorf("a log directory does not open on the verdict:\n%s", s.view())
	}
}

func TestMetadataRecordsNameTheirTopic(t *testing.T) {
	s := opened(t, 80, 24, fixture.Unpack(t, "unclean-election/stage-b/broker-2/__cluster_metadata-0"))
	s.keys("f").text("unclean-demo").keys("enter").sees("TOPIC name unclean-demo, topicId uZ3Jj", "PARTITION_CHANGE unclean-demo-0: isr [1]")
}

func TestCommitsAreFoundByGroupAndTopic(t *testing.T) {
	fixture.SkipUnlessExhaustive(t, "unpacks the busy recording")
	s := opened(t, 80, 24, fixture.Unpack(t, "busy/incident/broker-1/__consumer_offsets-1"))
	for _, search := range []string{"fbilling", "forders", "forders-6", "/billing orders-6"} {
		s.text(search).keys("enter")
		if s.keys("G"); !strings.Contains(s.view(), "OffsetCommit billing orders-6: offset 1021") {
			t.Errorf("%s does not find the last commit:\n%s", search, s.view())
		}
		s.keys("esc")
	}
}

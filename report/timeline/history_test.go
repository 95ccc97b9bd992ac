package timeline

import (
	"strings"
	"testing"

	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/incident/history"
	"kafsck/incident/model"
	"kafsck/report/page"
)

func TestAdjoiningMetadataGapsAreOneEvent(t *testing.T) {
	var h history.History
	for _, gap := range [][2]int64{{10, 20}, {20, 30}, {40, 50}} {
		h.Events = append(h.Events, history.MetadataEvent{Kind: history.MetadataGap, Offset: gap[0], To: gap[1], TimeMs: -1})
	}
	if got := strings.Join(new(History).events(&h), "\n"); !strings.Contains(got, "10–29") || !strings.Contains(got, "40–49") {
		t.Error(got)
	}
}

func TestRecoveringHasOneVerdict(t *testing.T) {
	for word, replicas := range map[string][]int32{"OK": {1}, "UNCLEAN": {1, 2}} {
		p := &history.PartitionHistory{Topic: &kraft.Topic{}, Changes: make([]kraft.Change, 1), RecoveringBefore: true, Ahead: -1}
		p.Changes[0].Members = &kraft.Members{Replicas: replicas}
		h := &History{Paths: &page.Paths{}, Scope: &page.Scope{}, Histories: []*history.History{{Cluster: &model.Cluster{}, State: &clusterstate.State{}, Partitions: []*history.PartitionHistory{p}}}}
		answer, context := h.verdict()
		got := strings.Join(append(answer, context...), "\n")
		if !strings.HasPrefix(got, word) || strings.Contains(got, "OK") == strings.Contains(got, "UNCLEAN") {
			t.Errorf("replicas %v:\n%s", replicas, got)
		}
	}
}

package incident_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"kafsck/incident"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/fixture"
	"kafsck/internal/rofs"
	"kafsck/logdir"
)

// digitChanges returns each change of one bit that turns a digit of a checkpoint's entries into another digit.
func digitChanges(text []byte) (changes [][]byte) {
	isDigit := func(b byte) bool { return '0' <= b && b <= '9' }
	entries := bytes.SplitN(text, []byte("\n"), 3)[2]
	for i := len(text) - len(entries); i < len(text); i++ {
		for bit := range 4 {
			changed := slices.Clone(text)
			changed[i] ^= 1 << bit
			if isDigit(text[i]) && isDigit(changed[i]) {
				changes = append(changes, changed)
			}
		}
	}
	return changes
}

// All three replicas have every record. Broker 1 leads, and broker 2 was killed.
func TestOneDigitOfAnEpochFileProvesNoLossAndNoLeader(t *testing.T) {
	files := fstest.MapFS{}
	for name, file := range fixture.Tree(t, "one-broker") {
		name, isOfStage := strings.CutPrefix(name, "killed/")
		isNeeded := strings.Count(name, "/") == 1 || strings.Contains(name, "/orders-0/") || strings.HasPrefix(name, "broker-1/__cluster_metadata-0/")
		if isOfStage && isNeeded {
			files[name] = file
		}
	}
	judge := func() *model.Partition {
		c, err := logdir.DiscoverFS(rofs.FromFS(files), "killed", logdir.Options{})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		isOrders := func(topic string, partition int32) bool { return topic == "orders" && partition == 0 }
		opt := incident.Options{Compare: true, Files: true, Down: []int32{2}, Match: isOrders}
		return slices.Collect(incident.Open(c, opt).Partitions(t.Context()))[0]
	}
	leader := *judge().Ruling.Leader
	hasRepair := func(f finding.Finding) bool { return check.Has(f.Code, check.EpochFile) && check.Planned(&f) }
	isCorrected := func(c *model.Copy) bool { return c.Log.Corrected != nil }
	for _, broker := range []string{"broker-1", "broker-2"} {
		name := broker + "/orders-0/leader-epoch-checkpoint"
		original := files[name]
		for _, text := range digitChanges(original.Data) {
			files[name] = &fstest.MapFile{Data: text, ModTime: original.ModTime}
			p := judge()
			if len(p.Losses) > 0 || p.Ruling.Guess || *p.Ruling.Leader != leader {
				t.Errorf("%s with %q: %d losses, and %s leads", broker, text, len(p.Losses), p.Ruling.Leader.Label())
			}
			if slices.ContainsFunc(p.Copies, isCorrected) && !slices.ContainsFunc(p.Findings, hasRepair) {
				t.Errorf("%s with %q: no finding has a repair", broker, text)
			}
		}
		files[name] = original
	}
}

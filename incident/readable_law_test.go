package incident_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"kafsck/diff"
	"kafsck/format/serverlog"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/internal/fixture"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/replica"
)

var recordingsWithAcks = []string{
	"kraft39-unclean-election", "below-hw-clean", "resent-tail", "busy", "deleted", "divergence", "epoch-history", "hw-truncation-loss", "hw-truncation-none",
	"hw-truncation-oldformat", "kip279-silent-fork", "ordinary-kraft", "ordinary-zookeeper", "reassigned-dirs", "recovery-compacted", "recovery-power-loss",
	"recovery-unclean-election", "replica-rebuild", "unclean-election", "unclean-three-replicas", "zk-unclean-election", "zookeeper-busy", "zookeeper-clusters",
}

type ackedPlace struct {
	partition string
	offset    int64
}

func ackedValuesOf(t *testing.T, tree fstest.MapFS) map[ackedPlace][]string {
	values := map[ackedPlace][]string{}
	for name, file := range tree {
		if isAcks, _ := path.Match("*acks*.jsonl", path.Base(name)); !isAcks {
			continue
		}
		for line := range bytes.Lines(file.Data) {
			var ack struct {
				Topic, Value string
				Partition    int32
				Offset       *int64
			}
			if json.Unmarshal(line, &ack) == nil && ack.Offset != nil {
				at := ackedPlace{fmt.Sprintf("%s-%d", ack.Topic, ack.Partition), *ack.Offset}
				values[at] = append(values[at], ack.Value)
			}
		}
	}
	if len(values) == 0 {
		t.Fatal("the recording has no acknowledgements")
	}
	return values
}

// logsOfStage returns the server logs of a stage as Kafka writes them by default, without those of state-change.log.
func logsOfStage(t *testing.T, recording string, tree fstest.MapFS, stage string) (logs []*serverlog.File) {
	files := below(fixture.Tree(t, "server-logs"), recording)
	for name, file := range tree {
		isOwn := path.Base(stage) != "nodes" || strings.HasPrefix(name, path.Dir(stage)+"/")
		if isLog, _ := path.Match("[sb]*er*.log", path.Base(name)); isLog && isOwn {
			files[name] = file
		}
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		kept := slices.DeleteFunc(strings.SplitAfter(string(files[name].Data), "\n"), func(line string) bool { return strings.HasSuffix(line, "logger)\n") })
		logs = append(logs, serverLog(t, name, strings.Join(kept, ""), -1))
	}
	return logs
}

func TestNoReadableRecordIsCountedAsLost(t *testing.T) {
	stageOf := regexp.MustCompile(`^(.+)/broker-\d+/(d\d/)?meta.properties$`)
	names := recordingsWithAcks
	if !fixture.Exhaustive() {
		names = names[:3]
	}
	for _, name := range names {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tree := fixture.Tree(t, name)
			acked := ackedValuesOf(t, tree)
			stages := map[string]bool{}
			for file := range tree {
				if m := stageOf.FindStringSubmatch(file); m != nil {
					stages[m[1]] = true
				}
			}
			if len(stages) == 0 {
				t.Fatal("the recording has no stage")
			}
			for stage := range stages {
				c, err := logdir.DiscoverFS(rofs.FromFS(below(tree, stage)), "case", logdir.Options{})
				if err != nil {
					t.Fatal(err)
				}
				for _, logs := range [][]*serverlog.File{nil, logsOfStage(t, name, tree, stage), serverLogs(t, name)} {
					for p := range incident.Open(c, incident.Options{Compare: true, ServerLogs: logs}).Partitions(t.Context()) {
						requireUnreadable(t, stage, p, acked)
					}
				}
				c.Close()
			}
		})
	}
}

// requireUnreadable fails if a loss counts an offset whose only acknowledged record the leader has there. Kafka reuses
// offsets, so a loss may mean another record, but it must then name that record's epoch.
func requireUnreadable(t *testing.T, stage string, p *model.Partition, acked map[ackedPlace][]string) {
	leader := p.LossBaseline()
	for _, l := range p.Losses {
		if !l.Counts() || l.Records == nil || !leader.Readable() {
			continue
		}
		for r, err := range diff.Records(leader.Content(), []replica.Span{{From: *l.From, To: *l.To}}) {
			if err != nil {
				t.Fatal(err)
			}
			isOfOtherEpoch := len(l.Epochs) > 0 && !slices.Contains(l.Epochs, leader.EpochAt(r.Offset))
			if !isOfOtherEpoch && slices.Equal(acked[ackedPlace{p.Name, r.Offset}], []string{string(r.Value)}) {
				t.Errorf("%s %s: offset %d is readable, but is counted in %s", stage, p.Name, r.Offset, lossLines([]model.Loss{l}, true))
				break
			}
		}
	}
}

package apply

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/broker"
	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/internal/fixture"
	"kafsck/logdir"
	"kafsck/repair/plan"
	"kafsck/repair/rebuild"
)

// loseMetadata removes every copy of the cluster's state below a directory.
func loseMetadata(t testing.TB, dir string) {
	t.Helper()
	removeGlob(t, dir, "zookeeper*")
	removeGlob(t, dir, "*", logdir.MetadataDir)
	removeGlob(t, dir, "*", "*", logdir.MetadataDir)
}

func planMetadata(t testing.TB, copies, earlier string, controllers ...plan.Controller) *plan.Plan {
	t.Helper()
	opt := reinstateOptions(t, earlier)
	opt.Kafka, opt.KafkaNamed = broker.Latest, true
	p, err := rebuild.Plan(t.Context(), openIncident(t, copies), controllers, opt)
	must(t, err)
	must(t, p.Confirm(string(plan.RebuildMetadata)))
	return p
}

func applyInPlace(t testing.TB, p *plan.Plan) {
	t.Helper()
	_, err := Run(t.Context(), p, Options{InPlace: true, sys: quick{}})
	must(t, err)
}

// assignments returns the sorted replicas of each partition that exists, by topic name, topic id and number.
func assignments(s *clusterstate.State) map[string]string {
	out := map[string]string{}
	for id, p := range s.Partitions {
		if topic := s.Topics[id.Topic]; topic.RemovedAt < 0 {
			out[fmt.Sprint(topic.Name, " ", id)] = fmt.Sprint(slices.Sorted(slices.Values(p.Changes[len(p.Changes)-1].Replicas)))
		}
	}
	return out
}

// TestRebuiltMetadataAreTheRealOnes removes the metadata of recorded clusters. The rebuilt ones must have the same
// topics, ids and replicas, higher epochs and producer ids than the real ones, and leaders under which only the
// records of the listed followers are lost.
func TestRebuiltMetadataAreTheRealOnes(t *testing.T) {
	t.Parallel()
	stages := [][2]string{{"way-back", "separate/stopped"}, {"way-back", "combined/stopped"}, {"unclean-election", "stage-b"}}
	if fixture.Exhaustive() {
		stages = append(stages, [2]string{"zookeeper-busy", "incident"}, [2]string{"recovery-unclean-election", "incident"}, [2]string{"busy", "healthy-frozen"})
	}
	for _, stage := range stages {
		t.Run(stage[0]+"/"+stage[1], func(t *testing.T) {
			t.Parallel()
			copies := unpackStage(t, stage[0], stage[1])
			real := openIncident(t, copies).Clusters[0].State
			loseMetadata(t, copies)
			p := planMetadata(t, copies, "", plan.Controller{ID: 1}, plan.Controller{ID: 20}, plan.Controller{ID: 21})
			applyInPlace(t, p)

			inc := openIncident(t, copies)
			rebuilt := inc.Clusters[0].State
			if got, want := assignments(rebuilt), assignments(real); len(want) == 0 || !maps.Equal(got, want) {
				t.Errorf("the replicas are\n%v\nbut were\n%v", got, want)
			}
			for id, part := range rebuilt.Partitions {
				now, was := part.Changes[0], real.Partitions[id].Changes
				if now.LeaderEpoch <= was[len(was)-1].LeaderEpoch || len(now.ISR) != 1 || now.Leader != -1 {
					t.Errorf("%v has leader epoch %d and ISR %v", id, now.LeaderEpoch, now.ISR)
				}
			}
			for part := range inc.Partitions(t.Context()) {
				listed := slices.ContainsFunc(p.Rebuilt.Truncated, func(s plan.Surplus) bool { return s.Topic == part.Topic && s.Partition == part.Number })
				for _, loss := range part.Losses {
					if len(loss.Copies) > 0 && !listed && *loss.To > part.Ruling.LeaderCopy.Log.LogStartOffset {
						t.Errorf("%s loses offsets from %d on, but the plan does not say so", part.Name, *loss.From)
					}
				}
				if listed && len(part.Losses) == 0 && len(part.Divergences) == 0 {
					t.Errorf("%s loses nothing, but the plan says that it does", part.Name)
				}
				for _, c := range part.ReadableLive() {
					for b, err := range c.Log.Blocks(0, c.Log.LogEndOffset) {
						if must(t, err); b.ProducerID >= p.Rebuilt.NextProducerID {
							t.Fatalf("producer id %d would be handed out again", b.ProducerID)
						}
					}
				}
				settings := part.Config().LogSettings(false)
				deletes := settings.Delete && (settings.RetentionMs >= 0 || settings.RetentionBytes >= 0) || settings.Compact && settings.MinCompactionLagMs == 0
				if deletes && clusterstate.InternalTopicSettings(part.Topic) == nil || part.Ruling.Guess {
					t.Errorf("%s has the settings %+v; its leader is a guess: %v", part.Name, settings.LogConfig, part.Ruling.Guess)
				}
			}
		})
	}
}

// TestRebuildUsesOlderMetadata takes settings, ACLs and an absent broker's replicas from an outdated copy.
func TestRebuildUsesOlderMetadata(t *testing.T) {
	t.Parallel()
	copies, earlier := unpackStage(t, "way-back", "separate/stopped"), unpackStage(t, "way-back", "separate/stopped/broker-9")
	real := openIncident(t, copies).Clusters[0]
	loseMetadata(t, copies)
	removeGlob(t, copies, "broker-[39]")
	// An election that the older metadata lack makes them outdated.
	must(t, os.WriteFile(filepath.Join(copies, "broker-1", "state-0", "leader-epoch-checkpoint"), []byte("0\n2\n0 0\n50 1000\n"), 0o644))
	p := planMetadata(t, copies, earlier, plan.Controller{ID: 9, Listener: "CONTROLLER", Host: "localhost", Port: 9093})
	applyInPlace(t, p)

	rebuilt := openIncident(t, copies).Clusters[0]
	if got, want := assignments(rebuilt.State), assignments(real.State); !maps.Equal(got, want) || !slices.Equal(p.Rebuilt.AbsentBrokers, []int32{3}) {
		t.Errorf("the replicas are %v, but were %v; absent: %v", got, want, p.Rebuilt.AbsentBrokers)
	}
	if got, want := rebuilt.Metadata.ACLs, real.Metadata.ACLs; len(want) == 0 || !maps.Equal(got, want) || slices.Contains(p.Rebuilt.NotRebuilt, plan.NoACLs) {
		t.Errorf("the ACLs are %v, but were %v", got, want)
	}
	for _, c := range real.State.SettingsAt(clusterstate.Now) {
		if got, _ := rebuilt.State.Config(clusterstate.Now, c.ResourceType, c.ResourceName, c.Name); got != *c.Value {
			t.Errorf("%s of %q is %q, but was %q", c.Name, c.ResourceName, got, *c.Value)
		}
	}
	if log := rebuilt.Metadata; log.KRaftVersion != 1 || !slices.Equal(log.Voters, []kraft.Voter{{ID: 9, DirectoryID: p.Rebuilt.Controllers[0].DirectoryID}}) || log.SnapshotEnd <= real.Metadata.EndOffset {
		t.Errorf("kraft.version %d, voters %v, snapshot at %d", log.KRaftVersion, log.Voters, log.SnapshotEnd)
	}
}

// TestRebuildRenamesStrays starts from brokers that have run against a controller that was formatted again.
func TestRebuildRenamesStrays(t *testing.T) {
	t.Parallel()
	copies := unpackStage(t, "way-back", "stray/recreated") // it also has a new, empty topic orders
	want := map[string][]byte{}
	for _, dir := range glob(t, copies, "*", "*-stray") {
		want[dir[:strings.LastIndexByte(dir, '.')]] = joinedLog(t, dir)
	}
	p := planMetadata(t, copies, "", plan.Controller{ID: 9})
	applyInPlace(t, p)
	for dir, log := range want {
		if !slices.Equal(joinedLog(t, dir), log) {
			t.Errorf("%s has other batches than its -stray directory", dir)
		}
	}
	if left := glob(t, copies, "*", "*-stray"); len(want) != 27 || len(left) > 0 || !slices.Contains(p.Rebuilt.NotRebuilt, plan.NoACLs) {
		t.Errorf("of %d directories, these are still set aside: %v; not rebuilt: %v", len(want), left, p.Rebuilt.NotRebuilt)
	}
	nothingWrong(t, copies, "orders")
	nothingWrong(t, copies, "state")
}

// TestRebuildGivesTopicIDs starts from ZooKeeper brokers whose directories have none.
func TestRebuildGivesTopicIDs(t *testing.T) {
	t.Parallel()
	copies := unpackStage(t, "zk-unclean-election", "stage-a")
	removeGlob(t, copies, "*", "*", "partition.metadata")
	applyInPlace(t, planMetadata(t, copies, "", plan.Controller{ID: 9}))
	inc, dirs := openIncident(t, copies), 0
	for dir := range inc.Case.AllPartitions() {
		if topic := inc.Clusters[0].State.Topics[dir.TopicID]; topic == nil || topic.Name != dir.Topic || dir.LogDir.Meta.Version != 1 {
			t.Errorf("%s has topic id %s, and meta.properties version %d", dir.Dir, dir.TopicID, dir.LogDir.Meta.Version)
		}
		dirs++
	}
	if dirs == 0 {
		t.Error("no directory was checked")
	}
}

// TestEditedMetadataAreVerified edits the plan so that a broker would set a log aside, or reuse a leader epoch.
func TestEditedMetadataAreVerified(t *testing.T) {
	t.Parallel()
	copies := unpackStage(t, "way-back", "separate/stopped")
	loseMetadata(t, copies)
	before := sumTree(t, copies)
	for want, edit := range map[string]func(*plan.RebuiltTopic){
		"do not have this partition": func(topic *plan.RebuiltTopic) { topic.ID[3]++ },
		"do not assign":              func(topic *plan.RebuiltTopic) { topic.Partitions[0].Replicas[2] = 7 },
		"is not above those":         func(topic *plan.RebuiltTopic) { topic.Partitions[0].LeaderEpoch = 1 },
	} {
		p := planMetadata(t, copies, "", plan.Controller{ID: 20})
		edit(&p.Rebuilt.Topics[slices.IndexFunc(p.Rebuilt.Topics, func(topic plan.RebuiltTopic) bool { return topic.Name == "orders" })])
		_, err := Run(t.Context(), p, Options{InPlace: true, sys: quick{}})
		if failed, ok := errors.AsType[*Failed](err); !ok || !strings.Contains(failed.What, want) {
			t.Errorf("got %v, want a failure with %q", err, want)
		}
		sameTree(t, want, sumTree(t, copies), before)
	}
}

// TestNewControllerStoppedInPlace interrupts a repair in place that creates a directory. The same command must finish
// it, and an undo must remove the directory again.
func TestNewControllerStoppedInPlace(t *testing.T) {
	t.Parallel()
	copies := unpackStage(t, "zk-unclean-election", "stage-a")
	before := sumTree(t, copies)
	encoded, err := planMetadata(t, copies, "", plan.Controller{ID: 9}).Encode()
	must(t, err)
	run := func(sys system) error {
		p, err := plan.Decode(encoded)
		must(t, err)
		_, err = Run(t.Context(), p, Options{InPlace: true, sys: sys})
		return err
	}
	controller := filepath.Join(copies, "controller-9")
	var want map[string]string
	for n, operations := -1, 0; n < operations; n += steps() {
		sys := &dying{system: quick{}, left: n, fail: errKilled}
		if n < 0 {
			sys.left = 1 << 30
			must(t, run(sys))
			want, operations = sumTree(t, controller), sys.n
		} else if err := run(sys); err == nil {
			t.Fatalf("the run was not stopped after %d operations", n)
		} else if err := run(quick{}); err != nil && !strings.Contains(err.Error(), "was already applied") {
			t.Fatalf("rerun after %d operations: %v", n, err)
		}
		sameTree(t, fmt.Sprintf("after %d operations", n), sumTree(t, controller), want)
		_, err := undo(t.Context(), quick{}, controller)
		must(t, err)
		if _, err := os.Stat(controller); !errors.Is(err, fs.ErrNotExist) {
			t.Fatalf("the controller's directory remains: %v", err)
		}
		sameTree(t, fmt.Sprintf("undo after %d operations", n), sumTree(t, copies), before)
	}
}

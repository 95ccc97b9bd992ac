package repair_test

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"kafsck/broker"
	"kafsck/broker/clusterstate"
	"kafsck/incident"
	"kafsck/internal/fixture"
	"kafsck/repair"
	"kafsck/repair/adopt"
	"kafsck/repair/plan"
	"kafsck/repair/plantest"
	"kafsck/repair/rebuild"
	"kafsck/repair/reinstate"
	"kafsck/repair/salvage"
)

// remoteStarts has the log start of each tiered topic of the recording topic-kinds. Epoch 2 begins at offset 90.
var remoteStarts = map[string]int64{"tiered": 0, "offloaded": 0, "lagging": 0, "aborted": 0, "tiered.trimmed": 52, "tiered.compacted": 0}

var latestRelease = reinstate.Options{Kafka: broker.Latest, KafkaNamed: true}

// A change returns the new name and content of a file. An empty name removes it.
type change func(name string, data []byte) (string, []byte)

func matching(pattern string, c change) change {
	return func(name string, data []byte) (string, []byte) {
		if matches, _ := path.Match("broker-1/"+pattern, name); !matches {
			return name, data
		}
		return c(name, data)
	}
}

func removed(pattern string) change {
	return matching(pattern, func(string, []byte) (string, []byte) { return "", nil })
}

func zeroed(pattern string) change {
	return matching(pattern, func(name string, data []byte) (string, []byte) { return name, make([]byte, len(data)) })
}

func renamed(pattern, old, now string) change {
	return matching(pattern, func(name string, data []byte) (string, []byte) { return strings.Replace(name, old, now, 1), data })
}

var (
	noMetadata = removed("__cluster_metadata-0/*")
	noList     = removed("__remote_log_metadata-0/*")
	noLines    = removed("*-offset-checkpoint")
	noEpochs   = zeroed("[a-z]*/leader-epoch-checkpoint")
	strays     = renamed("*/*", "-0/", "-0.0123456789abcdef0123456789abcdef-stray/")
)

// topicKinds returns partition 0 of each topic of that recording.
func topicKinds(t *testing.T, changes ...change) *plantest.Disks {
	files := fstest.MapFS{}
	changes = append([]change{removed("*-[1-8]/*")}, changes...)
	for name, shared := range fixture.Tree(t, "topic-kinds") {
		file := *shared
		for _, c := range changes {
			name, file.Data = c(name, file.Data)
		}
		if name != "" {
			files[name] = &file
		}
	}
	return &plantest.Disks{Files: files}
}

// editsOf returns the edits for partition 0 of a topic, by file name without leading zeros.
func editsOf(p *plan.Plan, topic string) map[string]plan.Edit {
	edits := map[string]plan.Edit{}
	for _, a := range p.Actions {
		for _, e := range a.Edits {
			if a.Partition == topic+"-0" && e.Op != plan.Keep {
				edits[strings.TrimLeft(path.Base(e.File), "0")] = e
			}
		}
	}
	return edits
}

// wantRemoteParts checks the files of new logs on which Kafka's remote log manager depends.
func wantRemoteParts(t *testing.T, p *plan.Plan) {
	t.Helper()
	for topic, start := range remoteStarts {
		edits := editsOf(p, topic)
		if line := edits[plan.LogStarts].Line; line == nil || *line.Offset != start {
			t.Errorf("%s: the log start is set by %+v, want offset %d", topic, line, start)
		}
		want := fmt.Sprintf("0\n2\n0 %d\n2 90\n", start)
		if got := *edits["leader-epoch-checkpoint"].Text; got != want {
			t.Errorf("%s: the epochs are %q, want %q", topic, got, want)
		}
		for name := range edits {
			if base, isLog := strings.CutSuffix(name, ".log"); isLog && edits[base+".snapshot"].File == "" {
				t.Errorf("%s: want a producer snapshot at the start of %s", topic, name)
			}
		}
	}
	if e := editsOf(p, "aborted")["150.txnindex"]; e.Op != plan.Compose && e.Snapshot == "" {
		t.Errorf("the first .txnindex comes from %+v, want the transaction that began in remote storage", e)
	}
}

func wantRefusal(t *testing.T, err error, cause string) {
	t.Helper()
	if _, isRefused := errors.AsType[*reinstate.Refused](err); !isRefused || !strings.Contains(err.Error(), cause) {
		t.Errorf("got %v, want a refusal with %q", err, cause)
	}
}

func TestSalvageKeepsRemoteTier(t *testing.T) {
	t.Parallel()
	salvage := func(changes ...change) (*plan.Plan, error) {
		return salvage.Salvage(t.Context(), topicKinds(t, changes...).Open(t), salvage.SalvageOptions{})
	}
	for name, changes := range map[string][]change{
		"intact":                    nil,
		"without epochs":            {noEpochs},
		"without lines":             {noLines},
		"without metadata":          {noMetadata, noList},
		"strays":                    {noMetadata, noLines, matching("[^o]*/*", strays)}, // an empty -stray log is not salvaged
		"segment lost, no upload":   {removed("lagging-0/*135.log")},
		"segment awaiting deletion": {renamed("preallocated-0/*180.log", "preallocated", "offloaded"), renamed("offloaded-0/*180.log", ".log", ".log.deleted")},
	} {
		t.Run(name, func(t *testing.T) {
			p, err := salvage(changes...)
			if err != nil {
				t.Fatal(err)
			}
			wantRemoteParts(t, p)
			for topic, file := range map[string]string{"lagging": "135.log", "offloaded": "200.log"} {
				if edits := editsOf(p, topic); edits[file].File == "" {
					t.Errorf("%s has %v, want %s after the remote segments", topic, slices.Sorted(maps.Keys(edits)), file)
				}
			}
		})
	}
	_, err := salvage(noList, noEpochs)
	wantRefusal(t, err, "No input has the leader epochs")
	_, err = salvage(zeroed("tiered-0/*1[89]?.log"))
	wantRefusal(t, err, "remote storage has offsets 180–194")
}

func TestRebuildKeepsRemoteTier(t *testing.T) {
	t.Parallel()
	rebuild := func(changes ...change) (*plan.Plan, error) {
		inc := topicKinds(t, append([]change{noMetadata}, changes...)...).Open(t)
		return rebuild.Plan(t.Context(), inc, []plan.Controller{{ID: 1}}, latestRelease)
	}
	for name, changes := range map[string][]change{
		"live":                  nil,
		"without the list":      {noList},
		"strays":                {noLines, strays},
		"strays without epochs": {noLines, zeroed("tiered-0/leader-epoch-checkpoint"), strays},
	} {
		t.Run(name, func(t *testing.T) {
			p, err := rebuild(changes...)
			if err != nil {
				t.Fatal(err)
			}
			for _, topic := range p.Rebuilt.Topics {
				has := func(name, value string) bool {
					return slices.Contains(topic.Settings, plan.Setting{Name: name, Value: value})
				}
				_, want := remoteStarts[topic.Name]
				if got := has("remote.storage.enable", "true") && has("cleanup.policy", "delete") && has("retention.ms", "-1"); got != want {
					t.Errorf("%s has %v, want tiered: %v", topic.Name, topic.Settings, want)
				}
			}
			if strings.HasPrefix(name, "strays") {
				wantRemoteParts(t, p)
			}
		})
	}
	_, err := rebuild(removed("tiered-0/partition.metadata"))
	wantRefusal(t, err, "has no topic id")
	_, err = rebuild(matching("__remote_log_metadata-0/0*", func(name string, _ []byte) (string, []byte) { return name, nil }))
	wantRefusal(t, err, "lists none of its remote segments")
}

func TestExpiryOfRemoteSegments(t *testing.T) {
	t.Parallel()
	inc := topicKinds(t).Open(t)
	p := plantest.Partition(t, inc, "tiered-0")
	segments := inc.RemoteSegments(t.Context()).Of(p)
	after := func(days int) *plan.Expiry {
		now := time.UnixMilli(segments[0].MaxTimestampMs).AddDate(0, 0, days)
		return reinstate.AddRemoteExpiry(nil, segments, p.Copies[0], clusterstate.NewTopicConfig(nil, nil, "tiered"), now)
	}
	if e := after(5); e != nil {
		t.Errorf("after five days %+v expire, want nothing under the default retention", e)
	}
	if e := after(7); e == nil || e.Offsets != 195 {
		t.Errorf("after seven days %+v expire, want all 195 remote offsets", e)
	}
}

func TestAdoptionRefusesRemoteTier(t *testing.T) {
	t.Parallel()
	planAdoption := func(inc *incident.Incident, topic string) error {
		_, err := adopt.Plan(t.Context(), inc, []adopt.Request{{Topic: topic}}, latestRelease)
		return err
	}
	for _, list := range []change{removed(""), removed("__remote_log_metadata-0/0*")} {
		inc := topicKinds(t, noMetadata, noLines, list, strays).Open(t)
		for topic := range remoteStarts {
			wantRefusal(t, planAdoption(inc, topic), "is tiered")
		}
		if err := planAdoption(inc, "trimmed"); !errors.As(err, new(*adopt.NotReady)) {
			t.Errorf("a plain topic on the same broker gives %v, want the steps that create it again", err)
		}
	}
}

func TestRepairLeavesNoOffsetsBetweenTheTiers(t *testing.T) {
	t.Parallel()
	for _, r := range []struct {
		name, topic, first string
		damage             change
		want               plan.Op
		says               string
	}{
		{"A destroyed segment that was not uploaded stays, empty", "lagging", "135.log", zeroed("lagging-0/*135.log"), plan.Compose, "no other replica"},
		{"A removed one is created again", "lagging", "135.log", removed("lagging-0/*135.log"), plan.Compose, "no listed remote segment has offsets 135–149"},
		{"An uploaded one goes, so that consumers get its remote copy", "tiered", "150.log", zeroed("tiered-0/*150.log"), plan.Remove, "remote storage has a copy"},
		{"Ending below the remote segments needs confirmation", "tiered", "195.log", zeroed("tiered-0/*1[89]?.log"), plan.Remove, "gives those offsets to new records"},
	} {
		t.Run(r.name, func(t *testing.T) {
			p, err := repair.Build(t.Context(), topicKinds(t, r.damage).Open(t), repair.BuildOptions{})
			if err != nil {
				t.Fatal(err)
			}
			if e := editsOf(p, r.topic)[r.first]; e.Op != r.want || len(e.Pieces) > 0 {
				t.Errorf("the edit of %s is %+v, want %s without content", r.first, e, r.want)
			}
			if a := p.Actions[0]; !a.Confirm || !strings.Contains(a.Why, r.says) {
				t.Errorf("the action says %q, with confirmation %v; want a confirmation and %q", a.Why, a.Confirm, r.says)
			}
		})
	}
}

func TestRebuildOverrulesSettingsFromBeforeTheTier(t *testing.T) {
	t.Parallel()
	outdated := matching("__cluster_metadata-0/*.log", func(name string, data []byte) (string, []byte) {
		return name, data[:strings.Index(string(data), "preallocated")] // the last topic that was created
	})
	inc := topicKinds(t, outdated).Open(t)
	p, err := rebuild.Plan(t.Context(), inc, []plan.Controller{{ID: 1}}, latestRelease)
	if err != nil {
		t.Fatal(err)
	}
	topic := p.Rebuilt.Topics[slices.IndexFunc(p.Rebuilt.Topics, func(x plan.RebuiltTopic) bool { return x.Name == "tiered.compacted" })]
	for name, value := range map[string]string{"remote.storage.enable": "true", "cleanup.policy": "delete", "retention.ms": "-1", "internal.segment.bytes": "2048"} {
		if !slices.Contains(topic.Settings, plan.Setting{Name: name, Value: value}) {
			t.Errorf("the settings are %v, want %s=%s", topic.Settings, name, value)
		}
	}
}

package cluster

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"kafsck/format/restorecall"
)

// fake is a cluster of broker 0, in which time passes only while everything waits.
type fake struct {
	*kfake.Cluster
	*Client
	t *testing.T
}

func withFake(t *testing.T, partitions int32, test func(*fake)) {
	synctest.Test(t, func(t *testing.T) {
		var network kfake.VirtualNetwork
		f := &fake{t: t}
		var err error
		f.Cluster, err = kfake.NewCluster(kfake.NumBrokers(1), kfake.ClusterID("ours"), kfake.ListenFn(network.Listen), kfake.SeedTopics(partitions, "t"))
		f.must(err)
		defer f.Cluster.Close()
		f.Client, err = New(f.ListenAddrs(), restorecall.SurveyTime, kgo.Dialer(network.DialContext), kgo.RecordPartitioner(kgo.ManualPartitioner()))
		f.must(err)
		defer f.Client.Close()
		test(f)
	})
}

func (f *fake) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

// write appends some records to t-0 in each of several leader epochs.
func (f *fake) write(counts ...int) {
	for i, count := range counts {
		if i > 0 {
			f.must(f.MoveTopicPartition("t", 0, 0))
		}
		for range count {
			f.must(f.Kafka.ProduceSync(f.t.Context(), &kgo.Record{Topic: "t", Value: []byte("v")}).FirstErr())
		}
	}
}

func (f *fake) survey(start int64) *restorecall.Partition {
	s, err := f.Survey(f.t.Context(), &restorecall.Question{ClusterID: "ours", Broker: 2, Starts: map[string]int64{"t-0": start}})
	f.must(err)
	return s.Partitions["t-0"]
}

func TestSurveyReadsTheEpochCache(t *testing.T) {
	for _, row := range []struct {
		rule    string
		counts  []int
		deleted int64
		want    string
	}{
		{"one epoch", []int{3}, 0, "0..3 [{0 0}]"},
		{"an epoch without records has no entry", []int{3, 0, 2, 1}, 0, "0..6 [{0 0} {2 3} {3 5}]"},
		{"an epoch before the first entry is not invented", []int{0, 0, 2, 1}, 0, "0..3 [{2 0} {3 2}]"},
		{"the cache begins at the log start", []int{3, 3, 3}, 4, "4..9 [{1 4} {2 6}]"},
	} {
		t.Run(row.rule, func(t *testing.T) {
			withFake(t, 1, func(f *fake) {
				f.write(row.counts...)
				f.must(f.DeleteRecords("t", 0, row.deleted))
				p := f.survey(0)
				if p.Log == nil {
					f.t.Fatal(p.Failure)
				}
				if got := fmt.Sprintf("%d..%d %v", p.Log.Start, p.Log.End, p.Log.Epochs); got != row.want || p.Log.LacksOldest || p.Log.Bytes == nil {
					f.t.Errorf("got %s (%+v), want %s", got, p.Log, row.want)
				}
			})
		})
	}
}

func TestSurveyStopsAtManyEpochs(t *testing.T) {
	withFake(t, 1, func(f *fake) {
		f.write(slices.Repeat([]int{1}, maxEpochs+3)...)
		if l := f.survey(0).Log; !l.LacksOldest || len(l.Epochs) != maxEpochs || l.Epochs[0] != (restorecall.Epoch{Epoch: 3, Start: 3}) {
			f.t.Errorf("%+v", l)
		}
	})
}

func TestSurveyAsksAboutRetentionOnlyForALaterStart(t *testing.T) {
	withFake(t, 1, func(f *fake) {
		f.write(5)
		if r := f.survey(0).Log.Retention; r != nil {
			f.t.Errorf("asked without need: %+v", r)
		}
		if r := f.survey(3).Log.Retention; r == nil || *r != (restorecall.Retention{Unexpired: 0, Bytes: -1}) {
			f.t.Errorf("%+v", r)
		}
	})
}

func TestSurveyKnowsThatCompactionDeletesNoOldestSegment(t *testing.T) {
	withFake(t, 1, func(f *fake) {
		f.write(5)
		answerWith(f, kmsg.DescribeConfigs, func(_ kmsg.Request, r *kmsg.DescribeConfigsResponse) bool {
			r.Resources = []kmsg.DescribeConfigsResponseResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "t", Configs: []kmsg.DescribeConfigsResponseResourceConfig{
				{Name: "cleanup.policy", Value: new("compact")}, {Name: "retention.ms", Value: new("0")}, {Name: "retention.bytes", Value: new("1")}}}}
			return true
		})
		if l := f.survey(3).Log; l.Retention == nil || *l.Retention != (restorecall.Retention{Unexpired: 0, Bytes: -1}) || *l.HighWatermark != 5 {
			f.t.Errorf("%+v", l)
		}
	})
}

func TestOnlyADynamicSettingProvesThatUncleanElectionsAreOff(t *testing.T) {
	for source, isProof := range map[kmsg.ConfigSource]bool{
		kmsg.ConfigSourceDynamicTopicConfig: true, kmsg.ConfigSourceDynamicDefaultBrokerConfig: true,
		kmsg.ConfigSourceDynamicBrokerConfig: false, kmsg.ConfigSourceStaticBrokerConfig: false, kmsg.ConfigSourceDefaultConfig: false,
	} {
		p := &surveyed{Partition: new(restorecall.Partition)}
		p.setSettings([]kmsg.DescribeConfigsResponseResourceConfig{{Name: uncleanSetting, Value: new("false"), Source: source}})
		if p.Settings.IsUncleanFromBroker == isProof {
			t.Errorf("%v: %+v", source, p.Settings)
		}
	}
}

func TestSurveyOnlyReadsAndInBatches(t *testing.T) {
	const partitions = 300
	withFake(t, partitions, func(f *fake) {
		reads := []kmsg.Key{kmsg.ApiVersions, kmsg.Metadata, kmsg.ListOffsets, kmsg.OffsetForLeaderEpoch, kmsg.DescribeLogDirs, kmsg.DescribeTopicPartitions, kmsg.DescribeConfigs}
		var requests atomic.Int32
		f.Control(func(r kmsg.Request) (kmsg.Response, error, bool) {
			if requests.Add(1); !slices.Contains(reads, kmsg.Key(r.Key())) {
				f.t.Errorf("it has sent %s", kmsg.NameForKey(r.Key()))
			}
			return nil, nil, false
		})
		s, err := f.Survey(f.t.Context(), &restorecall.Question{Broker: 0})
		f.must(err)
		if len(s.Partitions) != partitions || s.Partitions["t-299"].Log == nil || requests.Load() > 15 {
			f.t.Errorf("%d partitions in %d requests", len(s.Partitions), requests.Load())
		}
	})
}

func TestSurveyAsksAgainAfterAnElection(t *testing.T) {
	withFake(t, 1, func(f *fake) {
		f.write(2)
		f.ControlKey(kmsg.ListOffsets.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
			response := r.ResponseKind().(*kmsg.ListOffsetsResponse)
			response.Topics = []kmsg.ListOffsetsResponseTopic{{Topic: "t", Partitions: []kmsg.ListOffsetsResponseTopicPartition{{ErrorCode: kerr.NotLeaderForPartition.Code}}}}
			return response, nil, true
		})
		if p := f.survey(0); p.Log == nil || p.Log.End != 2 {
			f.t.Errorf("%+v", p)
		}
	})
}

func TestSurveyWaitsForTheSession(t *testing.T) {
	withFake(t, 1, func(f *fake) {
		var looks atomic.Int32
		f.ControlKey(kmsg.Metadata.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
			if r.(*kmsg.MetadataRequest).Topics != nil || looks.Add(1) > 3 {
				return nil, nil, false
			}
			f.KeepControl()
			response := r.ResponseKind().(*kmsg.MetadataResponse)
			response.Topics = []kmsg.MetadataResponseTopic{{Topic: new("t"), Partitions: []kmsg.MetadataResponseTopicPartition{{Leader: 2, Replicas: []int32{2, 0}, ISR: []int32{2, 0}}}}}
			return response, nil, true
		})
		s, err := f.Survey(f.t.Context(), &restorecall.Question{Broker: 2, Starts: map[string]int64{"t-0": 0}, AwaitsSession: true})
		f.must(err)
		if p := s.Partitions["t-0"]; p.Leader != 0 || p.Log == nil {
			f.t.Errorf("%+v", p)
		}
	})
}

func TestSurveyOfAnotherCluster(t *testing.T) {
	withFake(t, 1, func(f *fake) {
		s, err := f.Survey(f.t.Context(), &restorecall.Question{ClusterID: "theirs"})
		if err != nil || s.ClusterID != "ours" || len(s.Partitions) > 0 {
			f.t.Errorf("%+v, %v", s, err)
		}
	})
}

func TestSurveyOfAClusterThatDoesNotAnswer(t *testing.T) {
	withFake(t, 1, func(f *fake) {
		f.ControlKey(kmsg.Metadata.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) {
			f.KeepControl()
			return nil, nil, true
		})
		_, err := f.Survey(f.t.Context(), &restorecall.Question{})
		if err == nil || !strings.Contains(err.Error(), "no answer within 10s") {
			f.t.Error(err)
		}
	})
}

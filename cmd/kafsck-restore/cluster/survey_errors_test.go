package cluster

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"kafsck/format/restorecall"
)

// answerWith replaces the answers to one kind of request, unless fill returns false.
func answerWith[R kmsg.Response](f *fake, key kmsg.Key, fill func(kmsg.Request, R) bool) {
	f.ControlKey(key.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		f.KeepControl()
		response := r.ResponseKind().(R)
		return response, nil, fill(r, response)
	})
}

// describeAs lets the metadata show t-0 as led by broker 0, without broker 2 in its ISR.
func describeAs(f *fake, topicCode, partitionCode int16) {
	answerWith(f, kmsg.Metadata, func(r kmsg.Request, response *kmsg.MetadataResponse) bool {
		response.Brokers = []kmsg.MetadataResponseBroker{{NodeID: 0, Host: "127.0.0.1", Port: 1}}
		p := kmsg.MetadataResponseTopicPartition{ErrorCode: partitionCode, Replicas: []int32{0, 2}, ISR: []int32{0}, OfflineReplicas: []int32{2}}
		response.Topics = []kmsg.MetadataResponseTopic{{Topic: new("t"), ErrorCode: topicCode, Partitions: []kmsg.MetadataResponseTopicPartition{p}}}
		return r.(*kmsg.MetadataRequest).Topics == nil
	})
}

func TestSurveyTakesAnErrorForUnknown(t *testing.T) {
	type answer = restorecall.Survey
	for _, row := range []struct {
		rule    string
		prepare func(*fake)
		holds   func(*answer, *restorecall.Partition) bool
	}{
		{"without an error, nothing is unknown", func(*fake) {},
			func(s *answer, p *restorecall.Partition) bool {
				return !s.MayHideTopics && p.Settings.CleanupPolicy == "delete" && p.Log.Bytes != nil
			}},
		{"a topic with an error is hidden", func(f *fake) { describeAs(f, kerr.TopicAuthorizationFailed.Code, 0) },
			func(s *answer, p *restorecall.Partition) bool { return s.MayHideTopics && p == nil }},
		{"a leader without this listener is not absent", func(f *fake) { describeAs(f, 0, kerr.ListenerNotFound.Code) },
			func(_ *answer, p *restorecall.Partition) bool {
				return p.Leader == -1 && !p.HasNoLeader() && p.Ends == nil
			}},
		{"a leader whose high watermark is below its own epoch gives none", func(f *fake) {
			answerWith(f, kmsg.ListOffsets, func(request kmsg.Request, r *kmsg.ListOffsetsResponse) bool {
				r.Topics = []kmsg.ListOffsetsResponseTopic{{Topic: "t", Partitions: []kmsg.ListOffsetsResponseTopicPartition{{ErrorCode: kerr.OffsetNotAvailable.Code}}}}
				return request.(*kmsg.ListOffsetsRequest).Topics[0].Partitions[0].Timestamp == latestOffset
			})
		}, func(_ *answer, p *restorecall.Partition) bool { return p.Log.HighWatermark == nil }},
		{"refused settings", func(f *fake) {
			answerWith(f, kmsg.DescribeConfigs, func(_ kmsg.Request, r *kmsg.DescribeConfigsResponse) bool {
				r.Resources = []kmsg.DescribeConfigsResponseResource{{ResourceName: "t", ErrorCode: kerr.TopicAuthorizationFailed.Code}}
				return true
			})
		}, func(_ *answer, p *restorecall.Partition) bool { return p.Settings == nil }},
		{"refused log directories", func(f *fake) {
			answerWith(f, kmsg.DescribeLogDirs, func(_ kmsg.Request, r *kmsg.DescribeLogDirsResponse) bool {
				r.ErrorCode = kerr.ClusterAuthorizationFailed.Code
				return true
			})
		}, func(s *answer, p *restorecall.Partition) bool { return s.MayHideTopics && p.Log.Bytes == nil }},
		{"a log of a topic that the metadata lack", func(f *fake) {
			answerWith(f, kmsg.DescribeLogDirs, func(_ kmsg.Request, r *kmsg.DescribeLogDirsResponse) bool {
				secret := kmsg.DescribeLogDirsResponseDirTopic{Topic: "secret", Partitions: []kmsg.DescribeLogDirsResponseDirTopicPartition{{}}}
				r.Dirs = []kmsg.DescribeLogDirsResponseDir{{Topics: []kmsg.DescribeLogDirsResponseDirTopic{secret}}}
				return true
			})
		}, func(s *answer, _ *restorecall.Partition) bool { return s.MayHideTopics }},
	} {
		t.Run(row.rule, func(t *testing.T) {
			withFake(t, 1, func(f *fake) {
				row.prepare(f)
				s, err := f.Survey(f.t.Context(), &restorecall.Question{Broker: 2, Starts: map[string]int64{"t-0": 0}})
				f.must(err)
				if !row.holds(s, s.Partitions["t-0"]) {
					f.t.Errorf("%+v: %+v", s, s.Partitions["t-0"])
				}
			})
		})
	}
}

func TestRefusedVersionsAreUnknown(t *testing.T) {
	withFake(t, 1, func(f *fake) {
		f.write(1)
		broker := f.Kafka.Broker(0)
		if v := versionsOf(f.t.Context(), broker); v.lacks(kmsg.Metadata) || !v.lacks(kmsg.Vote) {
			f.t.Errorf("%+v", v)
		}
		answerWith(f, kmsg.ApiVersions, func(request kmsg.Request, r *kmsg.ApiVersionsResponse) bool {
			if request.(*kmsg.ApiVersionsRequest).ClientSoftwareName == "" {
				f.t.Error("Kafka refuses a request without a name")
			}
			r.ErrorCode = kerr.InvalidRequest.Code
			return true
		})
		if versionsOf(f.t.Context(), broker).lacks(kmsg.DescribeTopicPartitions) {
			f.t.Error("a refusal counts as an old broker")
		}
	})
}

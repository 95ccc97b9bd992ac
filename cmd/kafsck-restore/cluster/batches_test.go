package cluster

import (
	"bytes"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"kafsck/batch"
	"kafsck/format/restorecall"
)

func TestBatchesComeFromTheSurveyedLeader(t *testing.T) {
	refusing := func(refusal *kerr.Error) func(*fake) {
		return func(f *fake) {
			answerWith(f, kmsg.Fetch, func(_ kmsg.Request, r *kmsg.FetchResponse) bool {
				r.Topics = []kmsg.FetchResponseTopic{{Topic: "t", Partitions: []kmsg.FetchResponseTopicPartition{{ErrorCode: refusal.Code}}}}
				return true
			})
		}
	}
	// empty answers some requests with no batch, below the high watermark.
	empty := func(times int, throttleMs int32) func(*fake) {
		return func(f *fake) {
			answerWith(f, kmsg.Fetch, func(_ kmsg.Request, r *kmsg.FetchResponse) bool {
				r.ThrottleMillis = throttleMs
				if throttleMs == 0 {
					r.Topics = []kmsg.FetchResponseTopic{{Topic: "t", Partitions: []kmsg.FetchResponseTopicPartition{{HighWatermark: 6}}}}
				}
				times--
				return times >= 0
			})
		}
	}
	for _, row := range []struct {
		rule    string
		prepare func(*fake)
		want    restorecall.Outcome
	}{
		{"the same leader", func(*fake) {}, restorecall.Complete},
		{"a quota only delays it", func(f *fake) {
			f.ControlKey(kmsg.Fetch.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
				response := r.ResponseKind().(*kmsg.FetchResponse)
				response.ThrottleMillis = 2000
				return response, nil, true
			})
		}, restorecall.Complete},
		{"a quota that withholds every response", empty(99, 2000), restorecall.Throttled},
		{"a slow leader is asked again", empty(1, 0), restorecall.Complete},
		{"but not for ever", empty(99, 0), restorecall.Empty},
		{"an election since the survey", func(f *fake) { f.must(f.MoveTopicPartition("t", 0, 0)) }, restorecall.LeaderChanged},
		{"an election during the fetch", refusing(kerr.FencedLeaderEpoch), restorecall.LeaderChanged},
		{"no right to read", refusing(kerr.TopicAuthorizationFailed), restorecall.Denied},
		{"a leader that cannot frame its batches", refusing(kerr.CorruptMessage), restorecall.Corrupt},
		{"deleted records", func(f *fake) { f.must(f.DeleteRecords("t", 0, 4)) }, restorecall.NotServed},
		{"any other refusal", refusing(kerr.UnknownServerError), restorecall.Failed},
	} {
		t.Run(row.rule, func(t *testing.T) {
			withFake(t, 1, func(f *fake) {
				f.write(3, 3)
				p := f.survey(0)
				row.prepare(f)
				q := &restorecall.BatchQuestion{Topic: "t", TopicID: p.TopicID, Leader: p.Leader, LeaderEpoch: p.LeaderEpoch, Ranges: []restorecall.Range{{From: 2, To: 5}}, MaxBytes: 1000}
				var answer, batches bytes.Buffer
				f.must(f.Batches(f.t.Context(), q, &answer))
				ending, err := restorecall.ReadBatches(&answer, &batches, q.MaxBytes)
				f.must(err)
				first, _ := batch.ParseHeader(batches.Bytes())
				hasThree := first.BaseOffset == 2 && int64(batches.Len()) == 3*first.Size()
				if ending.Outcome != row.want || hasThree != (row.want == restorecall.Complete) {
					f.t.Errorf("got %+v and %d bytes", ending, batches.Len())
				}
			})
		})
	}
}

package cluster

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"kafsck/internal/lists"
)

// readLogDirs asks each running broker for its logs. That list does not depend on the user's rights on topics, so it also
// shows whether any topic is hidden.
func (s *survey) readLogDirs(ctx context.Context) {
	up := lists.Filter(s.Brokers, s.IsUp)
	answers := make([][]kmsg.DescribeLogDirsResponseDir, len(up))
	var asking sync.WaitGroup
	for i, id := range up {
		asking.Go(func() {
			response, err := ask[*kmsg.DescribeLogDirsResponse](ctx, s.broker(id), kmsg.NewPtrDescribeLogDirsRequest())
			if err == nil && response.ErrorCode == 0 {
				answers[i] = response.Dirs
			}
		})
	}
	asking.Wait()
	for i, dirs := range answers {
		// Before Kafka 3.2, an empty list stands for a refusal.
		s.MayHideTopics = s.MayHideTopics || len(dirs) == 0
		for d := range lists.Pointers(dirs) {
			s.addLogDir(up[i], d)
		}
	}
	slices.Sort(s.OfflineDirs)
}

func (s *survey) addLogDir(broker int32, d *kmsg.DescribeLogDirsResponseDir) {
	if d.ErrorCode == kerr.KafkaStorageError.Code && broker == s.Broker {
		s.OfflineDirs = append(s.OfflineDirs, d.Dir)
	}
	if d.ErrorCode != 0 {
		s.MayHideTopics = true
		return
	}
	for _, t := range d.Topics {
		s.MayHideTopics = s.MayHideTopics || (len(t.Partitions) > 0 && !s.isShown[t.Topic])
		for p := range lists.Pointers(t.Partitions) {
			x := s.Partitions[fmt.Sprint(t.Topic, "-", p.Partition)]
			isLeadersLog := x != nil && x.Leader == broker && !p.IsFuture
			if isLeadersLog && x.Log != nil {
				x.Log.Bytes = &p.Size
			}
		}
	}
}

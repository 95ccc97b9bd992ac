package serverlog

import (
	"slices"
	"strings"
	"testing"
)

func TestWordingsOfSeveralReleases(t *testing.T) {
	const log = "[UnifiedLog partition=t-0, dir=/d] "
	for message, holds := range map[string]func(Event) bool{
		"[Controller id=1 epoch=2] Changed partition t-0 from OfflinePartition to OnlinePartition with state LeaderAndIsr(leader=2, leaderEpoch=3, " +
			"isrWithBrokerEpoch=List(BrokerState(brokerId=2, brokerEpoch=-1), BrokerState(brokerId=5, brokerEpoch=7)), leaderRecoveryState=RECOVERING, partitionEpoch=4)": func(e Event) bool {
			return e.Kind == UncleanElection && e.Leader == 2 && slices.Equal(e.ISR, []int32{2, 5})
		},
		log + "Deleting segment LogSegment(baseOffset=0, size=9, lastModifiedTime=1, largestRecordTimestamp=Some(1)) due to retention time 5ms breach": func(e Event) bool {
			return e.Kind == SegmentsDeleted && strings.HasPrefix(e.Detail, "due to retention time")
		},
		log + "Non-monotonic update of high watermark from (offset=200segment=[0:9]) to (offset=100segment=[0:4])": func(e Event) bool {
			return e.Kind == WatermarkBack && e.From == 200 && e.Offset == 100
		},
		"[Broker id=1] Leader t-0 with topic id None starts at leader epoch 3 from offset 100 with partition epoch 4, high watermark 90, ISR [1,2], adding replicas []": func(e Event) bool {
			return e.Kind == LeaderStarts && e.Offset == 100 && e.TopicID == ""
		},
	} {
		f, err := Read(t.Context(), "server.log", strings.NewReader("[2026-11-30 01:53:23,000] INFO "+message+" (kafka.log.Log)\n"), Options{Broker: -1})
		if err != nil || len(f.Events) != 1 || !holds(f.Events[0]) {
			t.Errorf("%s\ngot %+v, %v", message, f.Events, err)
		}
	}
}

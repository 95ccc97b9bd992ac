package serverlog_test

import (
	"slices"
	"strings"
	"testing"

	"kafsck/format/serverlog"
)

func TestWordingsOfSeveralReleases(t *testing.T) {
	const log = "[UnifiedLog partition=t-0, dir=/d] "
	for message, holds := range map[string]func(serverlog.Event) bool{
		"[Controller id=1 epoch=2] Changed partition t-0 from OfflinePartition to OnlinePartition with state LeaderAndIsr(leader=2, leaderEpoch=3, " +
			"isrWithBrokerEpoch=List(BrokerState(brokerId=2, brokerEpoch=-1), BrokerState(brokerId=5, brokerEpoch=7)), leaderRecoveryState=RECOVERING, partitionEpoch=4)": func(e serverlog.Event) bool {
			return e.Kind == serverlog.UncleanElection && e.Leader == 2 && slices.Equal(e.ISR, []int32{2, 5})
		},
		log + "Deleting segment LogSegment(baseOffset=0, size=9, lastModifiedTime=1, largestRecordTimestamp=Some(1)) due to retention time 5ms breach": func(e serverlog.Event) bool {
			return e.Kind == serverlog.SegmentsDeleted && strings.HasPrefix(e.Detail, "due to retention time")
		},
		log + "Non-monotonic update of high watermark from (offset=200segment=[0:9]) to (offset=100segment=[0:4])": func(e serverlog.Event) bool {
			return e.Kind == serverlog.WatermarkBack && e.From == 200 && e.Offset == 100
		},
		"[Broker id=1] Leader t-0 with topic id None starts at leader epoch 3 from offset 100 with partition epoch 4, high watermark 90, ISR [1,2], adding replicas []": func(e serverlog.Event) bool {
			return e.Kind == serverlog.LeaderStarts && e.Offset == 100 && e.TopicID == ""
		},
	} {
		f, err := serverlog.Read(t.Context(), "server.log", strings.NewReader("[2026-11-30 01:53:23,000] INFO "+message+" (kafka.log.Log)\n"), serverlog.Options{Broker: -1})
		if err != nil || len(f.Events) != 1 || !holds(f.Events[0]) {
			t.Errorf("%s\ngot %+v, %v", message, f.Events, err)
		}
	}
}

func readLines(t *testing.T, lines ...string) *serverlog.File {
	t.Helper()
	f, err := serverlog.Read(t.Context(), "server.log", strings.NewReader(strings.Join(lines, "\n")+"\n"), serverlog.Options{Broker: -1})
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func TestEarlierProcessDiesIntoTheLog(t *testing.T) {
	const (
		begins     = "[2026-12-28 06:00:00,000] INFO Registered signal handlers for TERM, INT, HUP (LoggingSignalHandler)"
		started    = "[2026-12-28 06:00:05,000] INFO [KafkaRaftServer nodeId=1] Kafka Server started (KafkaRaftServer)"
		givesUp    = "[2026-12-28 06:00:30,000] ERROR Exiting Kafka due to fatal exception during startup. (Kafka$)"
		halts      = "[2026-12-28 06:00:30,000] ERROR Shutdown broker because all log dirs in /data have failed (LogManager)"
		stops      = "[2026-12-28 06:00:31,000] INFO [BrokerServer id=1] shutting down (BrokerServer)"
		works      = "[2026-12-28 06:05:00,000] INFO [UnifiedLog partition=t-0, dir=/data] Incremented log start offset to 9 due to segment deletion (UnifiedLog)"
		otherWorks = "[2026-12-28 06:00:20,000] INFO [BrokerServer id=2] shutting down (BrokerServer)"
	)
	for name, c := range map[string]struct {
		lines  []string
		failed bool
	}{
		"a start fails":                   {[]string{begins, givesUp}, true},
		"another start fails":             {[]string{begins, begins, started, givesUp}, false},
		"another broker's start may fail": {[]string{begins, begins, started, otherWorks, givesUp}, true},
		"the broker halts":                {[]string{begins, started, halts}, true},
		"another process halts":           {[]string{begins, started, halts, works}, false},
		"a slow shutdown":                 {[]string{begins, started, halts, stops, works}, true},
	} {
		if run := serverlog.LastRun(readLines(t, c.lines...)); (run.Failure != nil) != c.failed {
			t.Errorf("%s: failure %v, want one: %v", name, run.Failure, c.failed)
		}
	}
}

func TestDeletionCauses(t *testing.T) {
	const log = "[2026-12-28 06:00:00,000] INFO [UnifiedLog partition=t-0, dir=/d] "
	const segment = "Deleting segment LogSegment(baseOffset=60, size=9) due to "
	for message, want := range map[string]serverlog.DeletionCause{
		segment + "log retention time 1000ms breach based on the largest record timestamp in the segment": serverlog.ByRetentionTime,
		segment + "retention size 1000 breach. Log size after deletion will be 5.":                        serverlog.ByRetentionSize,
		segment + "local log retention size 1000 breach. Local log size after deletion will be 5.":        "",
		"Found deletable segments with base offsets [60,70] due to retention size in bytes 1000 breach":   serverlog.ByRetentionSize,
	} {
		e := readLines(t, log+message).Events[0]
		cause, limit := e.DeletionCause()
		if cause != want || (limit == 1000) != (want != "") || e.FirstSegment() != 60 {
			t.Errorf("%s: cause %q, limit %d, first segment %d", message, cause, limit, e.FirstSegment())
		}
	}
}

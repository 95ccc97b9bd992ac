package serverlog

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// These are the lines of Kafka 4.4.0, without their times.
const (
	follower      = "[ReplicaFetcher replicaId=2, leaderId=1, fetcherId=0] "
	followerError = "ERROR " + follower + "Unexpected error occurred while processing data for partition t-0 at offset 700 (ReplicaFetcherThread)\n" +
		"java.lang.IllegalStateException: Offset mismatch for partition t-0: fetched offset = 700, log end offset = 704."
	followerFenced = "INFO " + follower + "Partition t-0 has an older epoch (1) than the current leader. Will await the new LeaderAndIsr state before resuming fetching. (ReplicaFetcherThread)"
	followerFailed = "WARN " + follower + "Partition t-0 marked as failed (ReplicaFetcherThread)"
	fetcherRemoved = "INFO [ReplicaFetcherManager on broker 2] Removed fetcher for partitions Set(u-1, t-0) (ReplicaFetcherManager)"
	fetcherAdded   = "INFO [ReplicaFetcherManager on broker 2] Added fetcher to broker 1 for partitions HashMap(t-0 -> InitialFetchState(None,BrokerEndPoint[id=1, host=b-1, port=9092],0,0)) (ReplicaFetcherManager)"
	moveFailed     = "WARN [ReplicaAlterLogDirsThread-0]: Partition t-0 marked as failed (ReplicaAlterLogDirsThread)"
	moveAdded      = "INFO [ReplicaAlterLogDirsManager on broker 2] Added log dir fetcher for partitions with initial offsets Map(t-0 -> InitialFetchState(None,BrokerEndPoint[id=2, host=localhost, port=-1],0,0)) (ReplicaAlterLogDirsManager)"
	loadsLogs      = "INFO Loading logs from log dirs ArrayBuffer(/d) (LogManager)"
	finishesStart  = "INFO [KafkaRaftServer nodeId=2] Kafka Server started (KafkaRaftServer)"
	dirDeleted     = "INFO Log for partition t-0 is renamed to /d/t-0.0a-delete and is scheduled for deletion (LogManager)"
	otherLine      = "INFO [GroupCoordinator id=2] Nothing has happened (GroupCoordinator)"

	// aMinute lets time pass, and rotation begins another file.
	aMinute, rotation = "a minute", "rotation"
)

// dated gives each message a time, and returns the messages of each file.
func dated(messages []string) (files [][]string) {
	now := time.Date(2027, 1, 5, 20, 0, 0, 0, time.UTC)
	files = [][]string{nil}
	for _, m := range messages {
		switch now = now.Add(10 * time.Millisecond); m {
		case aMinute:
			now = now.Add(time.Minute)
		case rotation:
			files = append(files, nil)
		default:
			files[len(files)-1] = append(files[len(files)-1], now.Format("[2006-01-02 15:04:05,000] ")+m)
		}
	}
	return files
}

func failuresIn(t *testing.T, texts []string) string {
	t.Helper()
	var files []*File
	for _, text := range texts {
		f, err := Read(t.Context(), "server.log", strings.NewReader(text), Options{Broker: -1})
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, f)
	}
	var found []string
	for _, x := range FailedPartitions(files...) {
		found = append(found, fmt.Sprintf("%s move=%t cause=%t offset=%d", x.Name(), x.IsMove, x.Cause != nil, x.Offset))
	}
	return strings.Join(found, "; ")
}

func TestFailedPartitions(t *testing.T) {
	const stuck, stuckMove = "t-0 move=false cause=true offset=704", "t-0 move=true cause=false offset=-1"
	cutList := strings.Replace(fetcherAdded, "HashMap(", "HashMap("+strings.Repeat("u-1 -> InitialFetchState(), ", 1000), 1)
	for _, c := range []struct {
		name     string
		messages []string
		want     string
	}{
		{"An error is the cause", []string{followerError, followerFailed}, stuck},
		{"An old error is not", []string{followerError, aMinute, followerFailed}, "t-0 move=false cause=false offset=-1"},
		{"A new fetcher ends it", []string{followerError, followerFailed, fetcherRemoved, fetcherAdded}, ""},
		{"A fetcher of another partition does not", []string{followerError, followerFailed, strings.Replace(fetcherAdded, "t-0", "at-0", 1)}, stuck},
		{"A list that was cut may have the partition", []string{followerError, followerFailed, cutList}, ""},
		{"It can fail again", []string{followerFailed, fetcherAdded, followerError, followerFailed}, stuck},
		{"A fetcher can fail before it is logged as added", []string{fetcherRemoved, followerError, followerFailed, fetcherAdded}, stuck},
		{"A shutdown cures nothing", []string{followerError, followerFailed, fetcherRemoved}, stuck},
		{"A start ends it", []string{followerError, followerFailed, loadsLogs}, ""},
		{"A failure during the start counts", []string{loadsLogs, followerError, followerFailed, finishesStart}, stuck},
		{"A deleted replica is not fetched", []string{followerError, followerFailed, dirDeleted}, ""},
		{"The failure may be in a rotated file", []string{followerError, followerFailed, rotation, otherLine}, stuck},
		{"So may its end", []string{followerError, followerFailed, rotation, fetcherAdded}, ""},
		{"An ordinary change of leader", []string{followerFenced, followerFailed, fetcherRemoved, fetcherAdded, aMinute, otherLine}, ""},
		{"A follower that becomes the leader gets no fetcher", []string{followerFenced, followerFailed, fetcherRemoved, aMinute, otherLine}, ""},
		{"A log may end in the middle of that change", []string{followerFenced, followerFailed}, ""},
		{"A broker that never hears of the new leader is stuck", []string{followerFenced, followerFailed, aMinute, otherLine}, "t-0 move=false cause=true offset=-1"},
		{"A move is apart from the follower", []string{moveFailed, fetcherRemoved, fetcherAdded}, stuckMove},
		{"A move has its own fetcher", []string{followerError, followerFailed, moveFailed, moveAdded}, stuck},
	} {
		t.Run(c.name, func(t *testing.T) {
			var texts, condensed []string
			for _, lines := range dated(c.messages) {
				text := strings.Join(lines, "\n") + "\n"
				_, short, err := Condense(t.Context(), "server.log", strings.NewReader(text), Options{Broker: -1})
				if err != nil {
					t.Fatal(err)
				}
				texts = slices.Insert(texts, 0, text) // the order of the files must not matter
				condensed = append(condensed, string(short))
			}
			if got := failuresIn(t, texts); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
			// A condensed log may lack its last lines, which only show that time has passed.
			if got := failuresIn(t, condensed); got != c.want && !slices.Contains(c.messages, followerFenced) {
				t.Errorf("the condensed log has %q, want %q", got, c.want)
			}
		})
	}
}

func TestFailedPartitionsInALogWithTheNewestLineFirst(t *testing.T) {
	for want, messages := range map[string][]string{
		"t-0 move=false cause=true offset=704": {otherLine, fetcherRemoved, fetcherAdded, followerError, followerFailed, otherLine},
		"":                                     {otherLine, followerError, followerFailed, fetcherRemoved, fetcherAdded, otherLine},
	} {
		lines := dated(messages)[0]
		slices.Reverse(lines)
		if got := failuresIn(t, []string{strings.Join(lines, "\n")}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

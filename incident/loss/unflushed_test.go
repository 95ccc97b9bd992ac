package loss_test

import (
	"fmt"
	"testing"

	"kafsck/incident"
	"kafsck/incident/scenario"
)

func loaded(broker, end int) string {
	return fmt.Sprintf("log %d Completed load of Log(dir=/d/t-0, topic=t, partition=0, highWatermark=0, lastStableOffset=0, logStartOffset=0, logEndOffset=%d)\n", broker, end)
}

func TestAShutdownThatHasBegunIsNoFlush(t *testing.T) {
	const (
		ownEpoch  = "create 2,1,3\nfence 1 ; fence 3 ; change isr=2\nstop 2 ; leader none\nstart 2 ; leader 2\n"
		fullStop  = "create 1,2\nstop 1 ; leader 2 isr=2\nstop 2 ; leader none\n"
		restarted = "start 2 ; leader 2\nreplica 1 e0:0..8\nreplica 2 e0:0..5 e3:5..9"
		recovers  = "log 2 Recovering 1 logs from /d since no clean shutdown file was found ; "
	)
	never := []graded{{5, 8, no, by("clean-election")}}
	doubt := []graded{{5, 8, unknown, nil}}
	scenario.Rules[[]graded]{
		{"A leader lacks records that it wrote itself", ownEpoch + "replica 1 e0:0..8\nreplica 2 e0:0..5 e2:5..9", doubt},
		{"So does a later leader that had caught up with it", ownEpoch + "start 3\nchange isr=2,3\nleader 3\nreplica 1 e0:0..8\nreplica 3 e0:0..5 e3:5..9", doubt},
		{"A new epoch of the same leader does not change a later failover", "create 1,2\nleader 1\nfence 1 ; leader 2 isr=2\nreplica 1 e0:0..8\nreplica 2 e0:0..5 e2:5..9", never},
		{"An ordinary stop of all brokers is no doubt", fullStop + restarted, never},
		{"The next start had to recover the logs", fullStop + recovers + restarted, doubt},
		{"The shutdown had completed, and the marker was removed later", fullStop + "log 2 [BrokerServer id=2] shut down completed\n" + recovers + restarted, never},
	}.Check(t, incident.Options{}, each(gradeOf))
}

func TestALateCrashCanReachBelowTheEpoch(t *testing.T) {
	const crashed = "create 1,2\nleader 2 isr=2\nwait\nwait\nstart 2\nreplica 1 e0:0..8\n"
	doubt := []graded{{5, 8, unknown, nil}}
	scenario.Rules[[]graded]{
		{"All records of the epoch are newer than the crash", crashed + "write e1:5..9\nreplica 2 e0:0..5 e1:5..9", doubt},
		{"The epoch has no record", crashed + "replica 2 e0:0..5", doubt},
	}.Check(t, incident.Options{}, each(gradeOf))
}

func TestAServerLogGradesAFailoverWithoutMetadata(t *testing.T) {
	elected := func(isr string) string {
		return "log 2 [Broker id=2] Leader t-0 with topic id None starts at leader epoch 1 from offset 5 with partition epoch 1, high watermark 5, ISR [" + isr +
			"], adding replicas [] and removing replicas [] . Previous leader Some(1) and previous leader epoch was 0.\nreplica 1 e0:0..8\nreplica 2 e0:0..5 e1:5..9"
	}
	doubt := []graded{{5, 8, unknown, nil}}
	scenario.Rules[[]graded]{
		{"An ISR of two shows a clean election", elected("2,3"), []graded{{5, 8, no, by("clean-election")}}},
		{"An ISR of one does not", elected("2"), doubt},
		{"Nor does a leader that has fetched nothing since its start", loaded(2, 5) + elected("2,3"), doubt},
	}.Check(t, incident.Options{}, each(gradeOf))
}

func TestACommitThatIsOlderThanItsRecords(t *testing.T) {
	const log = "\nreplica 1 e0:0..5 e1:5..20"
	scenario.Rules[[]graded]{
		{"The offsets were used again", "write e0:0..5\ncommit g 8 -1\nwrite e1:5..20" + log, []graded{{5, 8, unknown, by("group-commit")}}},
		{"The commit is newer", "write e0:0..5\nwrite e1:5..20\ncommit g 8 -1" + log, nil},
		{"The producer's clock was ahead before the election too", "commit g 5 -1\nwrite e0:0..5\ncommit h 8 -1\nwrite e1:5..20" + log, nil},
	}.Check(t, incident.Options{}, each(gradeOf))
}

func TestSignsOfAPowerCutOnTheOnlyReplica(t *testing.T) {
	const (
		killed   = "create 1\nstart 1\n"
		recovers = "log 1 [LogLoader partition=t-0, dir=/d] Recovering unflushed segment 0. 0 recovered for t-0.\n"
		damaged  = recovers + "log 1 [LogLoader partition=t-0, dir=/d] Corruption found in segment 0, truncating to offset 5\n"
		refuses  = "log 1 OutOfOrderSequenceException: Out of order sequence number for producer 7 at offset 5 in partition t-0: 8 (incoming seq. number), 4 (current end sequence number)\n"
		log      = "replica 1 e0:0..5\n"
	)
	scenario.Rules[[]graded]{
		{"A kill shows nothing", killed + recovers + loaded(1, 5) + log, nil},
		{"The start truncates a damaged end", killed + damaged + loaded(1, 5) + log, []graded{{5, notKnown, unknown, by("server-log")}}},
		{"A preallocated segment always has such an end", killed + "log 1 log.preallocate = true\n" + damaged + loaded(1, 5) + log, nil},
		{"A follower fetches that end again", "create 2,1\n" + damaged + loaded(1, 5) + log + "replica 2 e0:0..9", nil},
		{"A producer is ahead of the log", killed + recovers + loaded(1, 5) + refuses + log + "records e0:5..6 pid=7 seq=0", []graded{{5, 8, unknown, by("server-log")}}},
		{"Its retry fills the gap", killed + recovers + loaded(1, 5) + refuses + log + "records e0:5..6 pid=7 seq=5", nil},
		{"The log ends in zeros before the start", "create 1\n" + log + "tail zeros=200", []graded{{5, notKnown, unknown, by("damaged-batch")}}},
		{"Those zeros are preallocated", "create 1 preallocate=true\n" + log + "tail zeros=200", nil},
	}.Check(t, incident.Options{}, each(gradeOf))
}

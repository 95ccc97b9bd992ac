package loss_test

import (
	"fmt"
	"strings"
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
)

func TestOffsetsThatFilesShow(t *testing.T) {
	const (
		alone     = "create 1\n"
		compacted = "create 1 cleanup.policy=compact\n"
		tiered    = "create 1 remote.storage.enable=true\n"
		rest      = " ; segment 10 ; records e0:10..15 ; epochs 0:0 ; hw 15 ; clean"
		emptied   = "replica 1 ; segment 0 ; segment 5" + rest
		index     = " ; file 00000000000000000000.timeindex hex=000000000000000100000004"
		removed   = "replica 1" + rest + index
		thinned   = "replica 1 e0:0..3" + rest
		orphan    = " ; file 00000000000000000005.index zeros=0 ; file 00000000000000000005.timeindex hex=000000000000000100000004"
		short     = "replica 1 e0:0..5 ; hw 5"
		snapshot  = " ; file 00000000000000000009.snapshot zeros=10"
		follower  = "\nreplica 2 e0:0..15 ; clean"
	)
	first := []graded{{0, 10, yes, by("high-watermark")}}
	later := []graded{{5, 9, unknown, by("segment-file")}}
	scenario.Rules[[]graded]{
		{"The names of emptied segments show their offsets", alone + emptied, first},
		{"So they do if no batch is left", alone + "replica 1 ; segment 0 ; segment 10 ; hw 10 ; clean", first},
		{"So they do after the last batch", alone + "replica 1 e0:0..5 ; segment 5 ; segment 9 ; hw 9 ; clean", []graded{{5, 9, yes, by("high-watermark")}}},
		{"Offsets below the log start are no loss", alone + emptied + " ; logstart 7", []graded{{7, 10, yes, by("high-watermark")}}},
		{"Nor are those below the first entry of the epoch file", alone + emptied + " ; epochs 0:10", nil},
		{"The cleaner leaves empty segments", compacted + emptied, nil},
		{"But it leaves no entry in their time indexes", compacted + emptied + index, []graded{{0, 5, unknown, by("segment-file")}}},
		{"The remote tier may have an emptied segment", tiered + emptied + index, nil},
		{"An unread replica in the ISR may have it", "create 1,2\n" + emptied, nil},

		{"An index shows removed segments", alone + removed, first},
		{"The leader lacks them even if a follower has them", "create 1,2\n" + removed + follower, first},
		{"An unread replica in the ISR may have them", "create 1,2\n" + removed, nil},
		{"Retention explains that index", alone + removed + " ; epochs 0:10", nil},
		{"A copy of only the newest segments has no such index", alone + "replica 1" + rest, nil},

		{"Indexes show a segment that a compacted log lacks", compacted + thinned + orphan, []graded{{5, 10, unknown, by("segment-file")}}},
		{"Without them, the cleaner explains the gap", compacted + thinned, nil},
		{"So it does if it was killed while it renamed the files", compacted + thinned + orphan + " ; file 00000000000000000005.log.deleted zeros=0", nil},
		{"Or if the segment before has their offset", compacted + "replica 1 e0:0..7" + rest + orphan, nil},

		{"A producer snapshot shows that the log was longer", alone + short + snapshot, later},
		{"A follower can be killed while it truncates", short + snapshot + "\nreplica 2 e0:0..5", nil},
		{"After a clean stop, that is no explanation", short + snapshot + " ; clean\nreplica 2 e0:0..5 ; clean", later},
		{"Indexes from the log end on show that too",
			alone + short + " ; file 00000000000000000005.index zeros=0 ; file 00000000000000000009.index zeros=0", later},
		{"A later index alone does not", alone + short + " ; file 00000000000000000009.index zeros=0", nil},
	}.Check(t, incident.Options{}, gradesOfLosses)
}

func TestIndexesShowThatACompactedSegmentHasLostItsEnd(t *testing.T) {
	const log = "create 1 cleanup.policy=compact\nreplica 1 e0:0..3 ; segment 10 ; records e0:10..15 ; hw 15 ; clean ; file 00000000000000000000.timeindex hex="
	scenario.Rules[[]graded]{
		{"An entry has an offset and a time after the last batch", log + "0fffffffffffffff00000007", []graded{{3, 10, unknown, by("segment-file")}}},
		{"If the segment has reached its time, only the entry is wrong", log + "000000000000000100000007", nil},
	}.Check(t, incident.Options{Files: true}, gradesOfLosses)
}

func gradesOfLosses(p *model.Partition) (list []graded) {
	for _, l := range p.Losses {
		list = append(list, gradeOf(l))
	}
	return list
}

func TestEveryDamagedRangeHasItsRepairSource(t *testing.T) {
	const places = 300
	var damage strings.Builder
	for i := range places {
		fmt.Fprintf(&damage, " ; damage batch=%d field=maxtimestamp flip=0", 2*i+1)
	}
	log := fmt.Sprintf("e0:0..%d ; hw %[1]d ; clean", 2*places+1)
	inc := scenario.Open(t, "create 1,2\nreplica 1 "+log+damage.String()+"\nreplica 2 "+log, incident.Options{Files: true})
	losses := scenario.Partition(t, inc).Losses
	if len(losses) != places {
		t.Fatalf("got %d ranges, want %d", len(losses), places)
	}
	for _, l := range losses {
		if len(l.MendedBy) != 1 {
			t.Fatalf("offset %d has the sources %v, want broker 2", *l.From, l.MendedBy)
		}
	}
}

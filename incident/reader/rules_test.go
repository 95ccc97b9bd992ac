package reader_test

import (
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
	"kafsck/replica"
)

// dir begins a directory of t-0 with a suffix such as "-stray".
func dir(suffix string) string {
	return " ; topic t-0 id=hF7bEvJ3TEm5wvFBX5mlPw dir=t-0.0123456789abcdef0123456789abcdef" + suffix + " ; segment 0 ; "
}

func TestWhichCopiesAPartitionHas(t *testing.T) {
	type copied struct {
		Broker int32
		State  replica.State
		End    int64
		Extra  bool
	}
	const secondDisk = " ; broker 1 dir=broker-1b ; topic t-0 id=hF7bEvJ3TEm5wvFBX5mlPw ; segment 0 ; "
	scenario.Rules[[]copied]{
		{"Live replicas come first, by broker id", "replica 10 e0:0..5 ; replica 2 e0:0..6" + dir("-stray") + "records e0:0..7",
			[]copied{{2, replica.Live, 6, false}, {10, replica.Live, 5, false}, {2, replica.Stray, 7, false}}},
		{"Renamed segments are a copy of their own", "replica 1 e0:5..8 ; segment 0 suffix=.deleted ; batch records=5",
			[]copied{{1, replica.Live, 8, false}, {1, replica.Deleted, 5, false}}},
		{"Of two directories on one broker the longer one counts", "replica 1 e0:0..5" + secondDisk + "records e0:0..8",
			[]copied{{1, replica.Live, 8, false}, {1, replica.Live, 5, true}}},
		{"A newer epoch counts before the length", "replica 1 e0:0..8" + secondDisk + "records e0:0..3 e1:3..5",
			[]copied{{1, replica.Live, 5, false}, {1, replica.Live, 8, true}}},
		{"A directory with another topic id is another partition", "replica 1 e0:0..5 ; broker 2 ; topic t-0 id=zF7bEvJ3TEm5wvFBX5mlPw ; segment 0 ; batch",
			[]copied{{1, replica.Live, 5, false}}},
	}.Check(t, incident.Options{}, func(p *model.Partition) (list []copied) {
		for _, c := range p.Copies {
			list = append(list, copied{c.Broker.ID, c.State, c.Log.LogEndOffset, c.Extra})
		}
		return list
	})
}

func TestWhetherATopicIsOutOfService(t *testing.T) {
	deleted, stray := "broker 1"+dir("-delete")+"records e0:0..5", "broker 1"+dir("-stray")+"records e0:0..5"
	scenario.Rules[model.Removal]{
		{"A topic with a live directory is in service", "replica 1 e0:0..5", ""},
		{"The metadata show a deletion before any broker has acted on it", "create 1 ; delete ; replica 1 e0:0..5", model.RemovedWithTopic},
		{"A -delete directory of a topic in the metadata is a replica that was moved", "create 2 ; " + deleted, ""},
		{"So is one whose topic is live on another broker", deleted + " ; replica 2 e0:0..5", ""},
		{"Without either, a deletion looks like a move", deleted, model.RemovedOrMoved},
		{"A topic with only -stray directories was set aside", stray, model.RemovedAsStray},
	}.Check(t, incident.Options{}, func(p *model.Partition) model.Removal { return p.Removal })
}

package tails_test

import (
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
	"kafsck/incident/tails"
	"kafsck/replica"
)

// powerCut is a partition whose three replicas were in sync, and went down together with the controller.
const powerCut = "create 1,2,3 ; --stopped\n"

// take says that a broker gets the offsets [From, To) from Source.
type take struct {
	Broker   int32
	From, To int64
	Source   int32
}

func TestWhatEachReplicaTakes(t *testing.T) {
	type extension struct {
		End       int64
		Takes     []take
		Gaps      map[int32][]replica.Span
		Obstacles map[int32]tails.Obstacle
	}
	scenario.Rules[*extension]{
		{"Without a crash nothing is extended", `
			create 1,2
			replica 1 e0:0..10
			replica 2 e0:0..6`,
			nil},
		{"Nothing is extended once a replica's broker is running again", `
			create 1,2
			fence 2 ; change isr=1 ; fence 1 ; leader none
			start 2
			replica 1 e0:0..6
			replica 2 e0:0..10`,
			nil},
		{"Equal replicas take nothing", powerCut + `
			replica 1 e0:0..10
			replica 2 e0:0..10`,
			&extension{End: 10}},
		{"Each shorter replica takes its missing end from the longest", powerCut + `
			replica 1 e0:0..6
			replica 2 e0:0..9
			replica 3 e0:0..10`,
			&extension{End: 10, Takes: []take{{1, 6, 10, 3}, {2, 9, 10, 3}}}},
		{"Of two equal sources the lower broker id is used", powerCut + `
			replica 1 e0:0..6
			replica 2 e0:0..10
			replica 3 e0:0..10`,
			&extension{End: 10, Takes: []take{{1, 6, 10, 2}}}},
		{"A partly written batch is taken again", powerCut + `
			replica 1 e0:0..10 ; torn bytes=5
			replica 2 e0:0..10`,
			&extension{End: 10, Takes: []take{{1, 9, 10, 2}}}},
		{"A batch that is damaged in the longest replica comes from another one", powerCut + `
			replica 1 e0:0..4
			replica 2 e0:0..8
			replica 3 e0:0..10 ; damage batch=6 field=crc`,
			&extension{End: 10, Takes: []take{{1, 4, 6, 3}, {1, 6, 7, 2}, {1, 7, 10, 3}, {2, 8, 10, 3}, {3, 6, 7, 2}}}},
		{"An offset that no copy has intact stays a gap", powerCut + `
			replica 1 e0:0..4
			replica 2 e0:0..10 ; damage batch=6 field=crc`,
			&extension{End: 10, Takes: []take{{1, 4, 6, 2}, {1, 7, 10, 2}}, Gaps: map[int32][]replica.Span{1: {{From: 6, To: 7}}, 2: {{From: 6, To: 7}}}}},
		{"Damage in a flushed segment is left alone, because a start does not read it", powerCut + `
			replica 1 e0:0..5 ; damage batch=2 field=crc ; segment 5 ; records e0:5..8 ; recovery 5
			replica 2 e0:0..10`,
			&extension{End: 10, Takes: []take{{1, 8, 10, 2}}}},
		{"The lost end of a segment is filled, although a later segment survived", powerCut + `
			replica 1 e0:0..3 ; segment 5 ; records e0:5..10
			replica 2 e0:0..10`,
			&extension{End: 10, Takes: []take{{1, 3, 5, 2}}}},
		{"A segment that was lost entirely is filled, and is no source", powerCut + `
			replica 1 ; segment 0 ; segment 5 ; records e0:5..10
			replica 2 e0:0..8
			replica 3 e0:0..3`,
			&extension{End: 10, Takes: []take{{1, 0, 5, 2}, {2, 8, 10, 1}, {3, 3, 5, 2}, {3, 5, 10, 1}}}},
		{"So is a first segment of which only zeros are left", powerCut + `
			replica 1 ; segment 0 ; raw zeros=400 ; segment 5 ; records e0:5..10
			replica 2 e0:0..10`,
			&extension{End: 10, Takes: []take{{1, 0, 5, 2}}}},
		{"A first segment that the cleaner has emptied lacks nothing", `
			create 1,2 cleanup.policy=compact ; --stopped
			replica 1 ; segment 0 ; segment 5 ; records e0:5..10 key=a ; cleaner 5
			replica 2 ; segment 0 ; records e0:0..10 key=a`,
			&extension{End: 10}},
		{"A gap that the source's cleaner explains needs no extension, even if the replica's own checkpoint is gone", `
			create 1,2 cleanup.policy=compact ; --stopped
			replica 1 ; segment 0 ; records e0:0..3 key=a ; segment 6 ; records e0:6..8 key=a
			replica 2 ; segment 0 ; records e0:0..3 key=a ; segment 6 ; records e0:6..8 key=a ; cleaner 6`,
			&extension{End: 8}},
		{"What compaction has removed is not put back", `
			create 1,2 cleanup.policy=compact ; --stopped
			replica 1 e0:0..3 ; records e0:4..5 key=a
			replica 2 e0:0..3 ; records e0:3..5 key=a ; records e0:5..7`,
			&extension{End: 7, Takes: []take{{1, 5, 7, 2}}}},
		{"A segment that retention has renamed is still a source", powerCut + `
			replica 1 e0:0..3
			replica 2 ; segment 0 suffix=.deleted ; records e0:0..5 ; segment 5 ; records e0:5..10 ; logstart 5`,
			&extension{End: 10, Takes: []take{{1, 3, 5, 2}, {1, 5, 10, 2}}}},
		{"A replica that lost an entire epoch takes it too", `
			create 1,2
			leader 2 ; --stopped
			replica 1 e0:0..4
			replica 2 e0:0..5 e1:5..10`,
			&extension{End: 10, Takes: []take{{1, 4, 10, 2}}}},
		{"A replica that has diverged from the newest epoch is not extended, however long it is", `
			create 1,2,3
			leader 2 isr=2,3 ; --stopped
			replica 1 e0:0..12
			replica 2 e0:0..5 e1:5..8
			replica 3 e0:0..5 e1:5..10`,
			&extension{End: 10, Takes: []take{{2, 8, 10, 3}}, Obstacles: map[int32]tails.Obstacle{1: tails.Forked}}},
		{"The epoch checkpoint shows a divergence even if the new epoch's batches were lost", `
			create 1,2
			leader 2 isr=2 ; --stopped
			replica 1 e0:0..12
			replica 2 e0:0..5 ; epochs 0:0 1:5`,
			&extension{End: 5, Obstacles: map[int32]tails.Obstacle{1: tails.Forked}}},
		{"No replica is extended if records differ within one epoch", powerCut + `
			replica 1 e0:0..4 ; batch value=other
			replica 2 e0:0..10`,
			&extension{End: 10, Obstacles: map[int32]tails.Obstacle{1: tails.Forked, 2: tails.Forked}}},
		{"A replica with a fault that no crash causes is not extended", powerCut + `
			replica 1 e0:0..6 ; damage batch=3 field=baseoffset set=99
			replica 2 e0:0..10`,
			&extension{End: 10, Obstacles: map[int32]tails.Obstacle{1: tails.Disordered}}},
		{"A replica that was out of sync catches up by itself", `
			create 1,2
			change isr=1
			wait ; --stopped
			replica 1 e0:0..10
			replica 2 e0:0..6`,
			&extension{End: 10, Obstacles: map[int32]tails.Obstacle{2: tails.Lagging}}},
		{"It is extended too if an in-sync replica has to be", `
			create 1,2,3
			change isr=1,2
			wait ; --stopped
			replica 1 e0:0..10
			replica 2 e0:0..8
			replica 3 e0:0..6`,
			&extension{End: 10, Takes: []take{{2, 8, 10, 1}, {3, 6, 10, 1}}}},
	}.Check(t, incident.Options{}, func(p *model.Partition) *extension {
		x := tails.Of(p)
		if x == nil {
			return nil
		}
		got := &extension{End: x.End, Gaps: map[int32][]replica.Span{}, Obstacles: map[int32]tails.Obstacle{}}
		for _, r := range x.Replicas {
			id := r.Copy.Broker.ID
			for _, t := range r.Takes {
				got.Takes = append(got.Takes, take{id, t.From, t.To, t.Source.Broker.ID})
			}
			if len(r.Gaps) > 0 {
				got.Gaps[id] = r.Gaps
			}
			if r.Obstacle != "" {
				got.Obstacles[id] = r.Obstacle
			}
		}
		return got
	})
}

func TestWhetherAnExtensionIsNeededAndComplete(t *testing.T) {
	type state struct {
		CutShort, Complete bool
		Absent             []int32
	}
	const twoOfThree = powerCut + `
		replica 1 e0:0..10
		replica 2 e0:0..10
	`
	scenario.Rules[state]{
		{"Equal replicas that reach their high watermark were not cut short", twoOfThree + "replica 3 e0:0..10 ; hw 10",
			state{Complete: true}},
		{"A shorter replica was cut short", twoOfThree + "replica 3 e0:0..9",
			state{CutShort: true, Complete: true}},
		{"Equal replicas below a high watermark were all cut short", twoOfThree + "replica 3 e0:0..10 ; hw 11",
			state{CutShort: true, Complete: true}},
		{"A partly written batch that no replica has is no loss", twoOfThree + "replica 3 e0:0..11 ; torn bytes=5",
			state{Complete: true}},
		{"An absent replica may be longer, so the end is not certain", twoOfThree,
			state{Absent: []int32{3}}},
		{"A dead disk never comes back, so it is not waited for", twoOfThree + "--dead 3",
			state{Complete: true}},
		{"The end is not certain while a replica cannot be extended", twoOfThree + "replica 3 e0:0..6 ; damage batch=3 field=baseoffset set=99",
			state{}},
	}.Check(t, incident.Options{}, func(p *model.Partition) state {
		x := tails.Of(p)
		return state{x.CutShort(), x.Complete(), x.Absent}
	})
}

package restart

import (
	"fmt"
	"slices"
	"testing"

	"kafsck/broker"
	"kafsck/incident/model"
	"kafsck/incident/predict"
	"kafsck/verdict/throttle"
)

func follower(topic string, number int32, id int32, way broker.Way, fetch int64) (f predict.TimedCatchup) {
	f.Topic, f.Number, f.Partition = topic, number, fmt.Sprint(topic, "-", number)
	f.Follower, f.Leader = model.BrokerRef{ID: id, Known: true, Name: fmt.Sprint(id)}, model.BrokerRef{ID: 9, Known: true, Name: "9"}
	f.Way, f.FetchBytes = way, fetch
	return f
}

func TestCatchupByTopic(t *testing.T) {
	catchups := Catchups{Plan: &predict.CatchupPlan{Followers: []predict.TimedCatchup{
		follower("orders", 0, 1, broker.CatchUp, 100), follower("orders", 0, 2, broker.Rebuild, 300), follower("orders", 1, 1, broker.CatchUp, 50),
		follower("audit", 0, 1, broker.Stuck, 0), follower("quiet", 0, 1, broker.InSync, 0),
	}}}
	got := catchups.byTopic()
	want := []catchupTopic{{name: "audit", replicas: 1, stuck: 1}, {name: "orders", replicas: 3, rebuilt: 1, fetchBytes: 450}}
	if !slices.EqualFunc(got.list, want, func(a *catchupTopic, b catchupTopic) bool { return *a == b }) || got.partitions != 3 || got.example != "orders-0" {
		t.Errorf("%+v", got)
	}
}

// Before Kafka 3.9 a default rate has no effect, so each broker needs its own.
func TestThrottleRatesByRelease(t *testing.T) {
	plan := &predict.CatchupPlan{Rates: predict.Rates{Throttle: 1000, LeaderThrottle: 2000}, Followers: []predict.TimedCatchup{follower("orders", 0, 1, broker.CatchUp, 100)}}
	for release, want := range map[string][]string{"4.3": {"orders", ""}, "3.7": {"orders", "9", "1"}} {
		version, err := broker.ParseVersion(release)
		if err != nil {
			t.Fatal(err)
		}
		entities := map[string][]string{}
		for _, c := range throttle.Commands(plan, version) {
			entities[c.Purpose] = append(entities[c.Purpose], c.Entity)
		}
		if !slices.Equal(entities["set"], want) || !slices.Equal(entities["remove"], want) {
			t.Errorf("Kafka %s: %q, want %q", release, entities, want)
		}
	}
}

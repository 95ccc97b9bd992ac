package jsonline_test

import (
	"math"
	"testing"

	"kafsck/incident/commitment"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/report/jsonline"
)

func TestLossKeepsUnknownValuesNull(t *testing.T) {
	p := &model.Partition{Name: "orders-0"}
	loss := &model.Loss{From: new(int64(100)), FirstMs: -1, LastMs: -1, Committed: commitment.Unknown}
	line := jsonline.LossOf(p, loss, nil)
	if line.Type != "loss" || *line.From != 100 || line.To != nil || line.Records != nil || line.TopicID != nil || line.FirstTimestamp != nil {
		t.Errorf("%+v", line)
	}
	if line.Evidence == nil || line.HeldBy == nil || line.Copies == nil || line.Groups == nil || line.Epochs == nil || line.AskFor == nil {
		t.Errorf("an empty list would be written as null: %+v", line)
	}
}

func TestProofCoversTheLossUnlessItHasItsOwnRange(t *testing.T) {
	loss := &model.Loss{From: new(int64(100)), To: new(int64(200)), Evidence: []commitment.Evidence{{}, {From: 120, To: 130}}}
	proofs := jsonline.LossOf(&model.Partition{}, loss, nil).Evidence
	if *proofs[0].From != 100 || *proofs[0].To != 200 || *proofs[1].From != 120 || *proofs[1].To != 130 {
		t.Errorf("%+v", proofs)
	}
}

func TestFindingNamesItsBrokerByID(t *testing.T) {
	p := &model.Partition{Copies: []*model.Copy{{Broker: model.BrokerRef{ID: 7, Known: true, Name: "7"}}}}
	for name, want := range map[string]jsonline.BrokerID{"7": int32(7), "backup": "backup", "": nil} {
		line := jsonline.PartitionFindingOf(p, &finding.Finding{At: finding.Location{Broker: name, Position: -1}})
		if line.Broker != want || line.Position != nil {
			t.Errorf("broker %q: %+v", name, line)
		}
	}
}

func TestTimestampBeyondRFC3339KeepsItsMilliseconds(t *testing.T) {
	if text, ms := jsonline.Timestamp(math.MaxInt64 / 1000); text != nil || ms == nil {
		t.Errorf("%v, %v", text, ms)
	}
}

package loss

import (
	"fmt"
	"math/rand"
	"slices"
	"testing"

	"kafsck/incident/commitment"
	"kafsck/incident/model"
)

func TestEndedEvidenceComesBackAsIfItHadStayed(t *testing.T) {
	random := rand.New(rand.NewSource(1))
	piece := func(offset int64) (l model.Loss) {
		l.From, l.To, l.Records, l.DataRecords = new(offset), new(offset+1), new(int64(1)), new(int64(1))
		for _, kind := range []commitment.Kind{commitment.HighWatermarkKind, commitment.CleanElectionKind} {
			l.Evidence = append(l.Evidence, commitment.Evidence{Kind: kind, Source: fmt.Sprint(random.Intn(5)), From: offset, To: offset + 1})
		}
		return l
	}
	for round := range 200 {
		want := piece(0)
		got := want
		ended := endedEvidence{proofs: map[commitment.Evidence]bool{}}
		for offset := int64(1); offset < 12; offset++ {
			next := piece(offset)
			joinLoss(&want, &next)
			ended.join(&got, &next)
		}
		ended.returnTo(&got)
		if !slices.Equal(got.Evidence, want.Evidence) {
			t.Fatalf("round %d: got %v, want %v", round, got.Evidence, want.Evidence)
		}
	}
}

func TestOnlyAWiderProofOfTheSameKindCoversAnother(t *testing.T) {
	proof := func(kind commitment.Kind, source string, from, to int64) commitment.Evidence {
		return commitment.Evidence{Kind: kind, Source: source, From: from, To: to}
	}
	inside := proof(commitment.HighWatermarkKind, "inside", 0, 5)
	want := []commitment.Evidence{
		proof(commitment.HighWatermarkKind, "wide", 0, 10),
		proof(commitment.HighWatermarkKind, "as wide", 0, 10),
		proof(commitment.HighWatermarkKind, "overlapping", 5, 11),
		proof(commitment.CleanElectionKind, "other kind", 1, 2),
	}
	if got := withoutCovered(append([]commitment.Evidence{inside}, want...)); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

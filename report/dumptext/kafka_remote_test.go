package dumptext

import (
	"strings"
	"testing"

	"kafsck/format/internaltopic"
)

// The limits are those of RemoteLogSegmentMetadata's constructor in Kafka 4.3.1.
func TestCheckRemote(t *testing.T) {
	epochs := []internaltopic.EpochStart{{Epoch: 0, Start: 0}}
	for want, e := range map[string]internaltopic.RemoteEvent{
		"below the start offset": {Segment: true, From: 26324, To: 15, Epochs: epochs},
		"negative":               {Segment: true, From: -1, To: 15, Epochs: epochs},
		"no leader epochs":       {Segment: true, From: 0, To: 15},
		"UNKNOWN(9)":             {State: 9},
	} {
		if err := checkRemote(&e); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v, want %q", e, err, want)
		}
	}
	for _, e := range []internaltopic.RemoteEvent{{Segment: true, From: 14, To: 15, Epochs: epochs}, {State: internaltopic.RemoteCopyFinished}} {
		if err := checkRemote(&e); err != nil {
			t.Errorf("%+v: %v", e, err)
		}
	}
}

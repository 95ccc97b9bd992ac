package batch

import (
	"bytes"
	"math/rand/v2"
	"reflect"
	"testing"
)

// AppendSizes accepts exactly the payloads that RecordsIn does, and gives the same sizes.
func TestSizesAgreeWithRecords(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	sound := 0
	for round := range 20_000 {
		v := mustView(t, vector(t, []string{"v2_plain", "v2_lat", "v2_horizon", "v2_min"}[round%4]))
		payload := bytes.Clone(v.Payload())
		for range random.IntN(3) {
			payload[random.IntN(len(payload))] ^= 1 << random.IntN(8)
		}
		var want []Sized
		wantSound := true
		for r, err := range v.RecordsIn(payload) {
			wantSound = err == nil
			x := Sized{Offset: r.Offset, Timestamp: r.Timestamp, Key: r.Key, ValueBytes: len(r.Value)}
			if r.Value == nil {
				x.ValueBytes = -1
			}
			for _, h := range r.Headers {
				x.HeaderBytes += len(h.Key) + len(h.Value)
			}
			want = append(want, x)
		}
		got, isSound := v.AppendSizes(nil, payload)
		if isSound != wantSound || isSound && !reflect.DeepEqual(got, want) {
			t.Fatalf("payload %x gives %+v, %t; want %+v, %t", payload, got, isSound, want, wantSound)
		}
		if isSound {
			sound++
		}
	}
	if sound < 5000 || sound > 15_000 {
		t.Errorf("%d payloads were sound, want a mixture", sound)
	}
}

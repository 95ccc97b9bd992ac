package model

import (
	"slices"
	"testing"
)

func TestElectable(t *testing.T) {
	replicas := []int32{1, 3}
	for name, c := range map[string]struct {
		leadership Leadership
		want       []int32
	}{
		"the ISR comes first":      {Leadership{Replicas: replicas, ISR: []int32{3}, ELR: []int32{1}}, []int32{3}},
		"the ELR without an ISR":   {Leadership{Replicas: replicas, ELR: []int32{1, 3}}, []int32{1, 3}},
		"a removed replica is not": {Leadership{Replicas: replicas, ELR: []int32{1, 2}}, []int32{1}},
	} {
		if got := c.leadership.Electable(); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

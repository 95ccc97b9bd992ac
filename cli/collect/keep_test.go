package collect

import (
	"fmt"
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
	"kafsck/verdict/keep"
)

func TestKeepRequests(t *testing.T) {
	scenario.Rules[[]string]{
		{"The lost records are requested, and the running leader's hashes at their offsets", `
			create 1,2
			change isr=1
			fence 1 ; leader 2 isr=2
			replica 1 e0:0..10 ; replica 2 e0:0..5 e1:5..15`, []string{"1 records 5..10", "2 hashes 5..10", "1 hashes 5..10"}},
	}.Check(t, incident.Options{Running: []int32{2}}, func(p *model.Partition) (list []string) {
		for _, r := range KeepRequests(t.Context(), p, keep.DefaultLimit) {
			list = append(list, fmt.Sprintf("%s %s %d..%d", r.Broker, r.Detail, r.From, r.To))
		}
		return list
	})
}

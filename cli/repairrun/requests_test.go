package repairrun_test

import (
	"slices"
	"testing"

	"kafsck/cli/repairrun"
	"kafsck/repair/adopt"
	"kafsck/repair/plan"
)

func TestParseControllers(t *testing.T) {
	got, err := repairrun.ParseControllers([]string{"1@a.example:9093", " 2@ctl://[::1]:19093"})
	want := []plan.Controller{{ID: 1, Listener: "CONTROLLER", Host: "a.example", Port: 9093}, {ID: 2, Listener: "CTL", Host: "::1", Port: 19093}}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v", got, err)
	}
	for _, values := range [][]string{{"ID"}, {""}, {"-1"}, {"1@"}, {"1@host"}, {"1@:9093"}, {"1@host:0"}, {"1@host:70000"}, {"1@://host:1"}, {"1", "1"}, {"1", "2@host:9093"}} {
		if got, err := repairrun.ParseControllers(values); err == nil {
			t.Errorf("%q gives %v", values, got)
		}
	}
}

func TestParseAdoptions(t *testing.T) {
	got, err := repairrun.ParseAdoptions([]string{"a.b-c", "orders@IxnW5mLlRHCrpXUhqbGcRg=="})
	if want := []adopt.Request{{Topic: "a.b-c"}, {Topic: "orders", ID: "IxnW5mLlRHCrpXUhqbGcRg"}}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v", got, err)
	}
	for _, values := range [][]string{{""}, {"orders@"}, {"orders@x"}, {"orders", "orders"}, {"__consumer_offsets"}} {
		if got, err := repairrun.ParseAdoptions(values); err == nil {
			t.Errorf("%q gives %v", values, got)
		}
	}
}

package aligned

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"kafsck/incident"
	"kafsck/incident/reader"
	"kafsck/internal/fixture"
	"kafsck/logdir"
	"kafsck/replica"
)

// Reading by windows, in both directions and from anywhere, gives what reading all at
// once does.
func TestDiffWindows(t *testing.T) {
	c, err := logdir.Discover([]string{fixture.Unpack(t, "divergence/stage-b")}, logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	inc := incident.Open(c, incident.Options{Compare: true})
	ctx := context.Background()
	for _, name := range []string{"div-multi-0", "div-unclean-longer-0", "div-tail-longer-0"} {
		p := inc.One(ctx, inc.Refs()[slices.IndexFunc(inc.Refs(), func(r reader.Ref) bool { return r.Name == name })])
		d := &Source{Logs: [2]*replica.Log{p.Copies[0].Log, p.Copies[1].Log}, Context: -1}
		d.To = max(d.Logs[0].LogEndOffset, d.Logs[1].LogEndOffset)
		for i := range p.Divergences {
			if x := &p.Divergences[i]; x.A == p.Copies[0] && x.B == p.Copies[1] {
				d.Hunks = append(d.Hunks, Hunk{From: x.From, To: x.To})
			}
		}
		for _, records := range []bool{false, true} {
			d.Records, d.Context = records, -1
			var all []string
			var at []int64
			for r, err := range d.Rows(ctx, Place{}) {
				if err != nil {
					t.Fatal(err)
				}
				all, at = append(all, rowText(r)), append(at, r.At)
			}
			for _, n := range []int{1, 3, 50} {
				var got []string
				place := Place{}
				for {
					rows, done, err := d.Forward(ctx, place, 0, n)
					if err != nil {
						t.Fatal(err)
					}
					for _, r := range rows {
						got = append(got, rowText(r))
					}
					if done {
						break
					}
					place = rows[len(rows)-1].Next
				}
				if !slices.Equal(got, all) {
					t.Fatalf("%s forwards by %d: %d rows, want %d\n%v\n%v", name, n, len(got), len(all), got, all)
				}
				got = nil
				from := at[len(at)-1]
				for {
					rows, done, err := d.Backward(ctx, from, 0, n)
					if err != nil {
						t.Fatal(err)
					}
					var list []string
					for _, r := range rows {
						list = append(list, rowText(r))
					}
					got = append(list, got...)
					if done || len(rows) == 0 {
						break
					}
					from = rows[0].At
				}
				if !slices.Equal(got, all[:len(all)-1]) {
					t.Fatalf("%s backwards by %d: %d rows, want %d", name, n, len(got), len(all)-1)
				}
			}
			// With little context the differences are all there, and what is left out is
			// told by its offsets.
			if len(d.Hunks) == 0 {
				continue
			}
			d.Context = 2
			rows, done, err := d.Forward(ctx, Place{}, 2, 1<<20)
			if err != nil || !done {
				t.Fatal(done, err)
			}
			next, differing := int64(0), 0
			for _, r := range rows {
				if r.At > next {
					t.Errorf("%s: nothing is said of offsets %d–%d", name, next, r.At-1)
				}
				if r.Fold() {
					next = r.To
					continue
				}
				next = max(next, r.Side[0].Last+1, r.Side[1].Last+1)
				if r.Hunk >= 0 {
					differing++
				}
			}
			if next < d.To || differing == 0 {
				t.Errorf("%s: %d rows differ, told up to %d of %d", name, differing, next, d.To)
			}
		}
	}
}

func rowText(r Row) string {
	r.Side[0].Record, r.Side[1].Record = nil, nil
	return fmt.Sprintf("%d %v %v %d", r.At, r.Side[0], r.Side[1], r.Same)
}

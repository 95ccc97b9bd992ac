package topics

import (
	"testing"

	"kafsck/internal/wire"
)

func TestMovements(t *testing.T) {
	deleted := []logStart{{offset: 360, ms: 50, proved: true}}
	lowered := []logStart{{offset: 360, ms: 50}}
	type commit struct{ offset, ms, joinedMs int64 }
	for name, c := range map[string]struct {
		starts  []logStart
		commits []commit
		want    MovementKind
	}{
		"away during the deletion":    {deleted, []commit{{73, 10, 1}, {370, 70, 60}}, Jumped},
		"read in one step before it":  {deleted, []commit{{73, 10, 1}, {400, 40, 30}}, ""},
		"had fetched the records":     {deleted, []commit{{340, 40, 1}, {350, 45, 1}, {360, 55, 1}}, ""},
		"a large step with members":   {deleted, []commit{{63, 10, 1}, {73, 20, 1}, {370, 70, 1}}, MayHaveJumped},
		"stopped at the log start":    {deleted, []commit{{360, 10, 1}, {500, 70, 60}}, ""},
		"away while retention shrank": {lowered, []commit{{73, 10, 1}, {370, 70, 60}}, MayHaveJumped},
		"retention was always so":     {lowered, []commit{{73, 55, 1}, {370, 70, 60}}, ""},
		"set back":                    {nil, []commit{{400, 10, 1}, {137, 20, 1}}, WentBack},
		"deleted and committed again": {nil, []commit{{400, 10, 1}, {-1, 15, 1}, {0, 20, 1}}, Expired},
		"deleted, and still away":     {nil, []commit{{400, 10, 1}, {-1, 15, 1}}, ""},
	} {
		f := follower{starts: c.starts}
		for _, x := range c.commits {
			f.follow(&commitRow{offset: x.offset, atMs: x.ms, deleted: x.offset < 0}, wire.UUID{}, x.joinedMs)
		}
		var got MovementKind
		for _, m := range f.List {
			got += m.Kind
		}
		if got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

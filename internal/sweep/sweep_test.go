package sweep

import (
	"slices"
	"testing"
)

func TestSeeds(t *testing.T) {
	for _, c := range []struct {
		draw, given string
		want        []uint64
	}{
		{"", "", []uint64{1, 2, 3}},
		{"700", "", []uint64{700, 701, 702}},
		{"700", "9", []uint64{9}},
		{"", "0-1", []uint64{0, 1}},
	} {
		t.Setenv("KAFSCK_SWEEP", c.draw)
		t.Setenv("KAFSCK_SEED", c.given)
		if got := Seeds(t, 1, 3); !slices.Equal(got, c.want) {
			t.Errorf("draw %q and seeds %q give %v, want %v", c.draw, c.given, got, c.want)
		}
	}
}

func TestDrawsRepeatAndReachEveryCase(t *testing.T) {
	usual, all := []string{"a"}, []string{"a", "b", "c", "d"}
	t.Setenv("KAFSCK_SWEEP", "")
	if got := Cases(usual, all, 2); !slices.Equal(got, usual) || Offset(4) != 0 {
		t.Errorf("an ordinary run takes %v from offset %d, want %v from 0", got, Offset(4), usual)
	}
	cases, offsets := map[string]bool{}, map[int]bool{}
	for _, draw := range []string{"1", "2", "3", "4", "5", "6", "7", "8"} {
		t.Setenv("KAFSCK_SWEEP", draw)
		got := Cases(usual, all, 2)
		if again := Cases(usual, all, 2); len(got) != 2 || !slices.Equal(got, again) {
			t.Fatalf("draw %s gives %v and then %v, want the same two cases", draw, got, again)
		}
		cases[got[0]], cases[got[1]], offsets[Offset(4)] = true, true, true
	}
	if len(cases) != 4 || len(offsets) != 4 {
		t.Errorf("the draws reach %v and the offsets %v, want four of each", cases, offsets)
	}
}

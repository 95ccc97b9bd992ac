package lists

import (
	"fmt"
	"testing"
)

func TestInputIsNotModified(t *testing.T) {
	list := []int{3, 1, 3, 2}
	got := fmt.Sprint(Without(list, func(n int) bool { return n == 3 }), Distinct(list), AppendNew(list, 1), AppendNew(list, 4), list)
	if want := "[1 2] [1 2 3] [3 1 3 2] [3 1 3 2 4] [3 1 3 2]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestGroupsKeepTheOrderOfTheirKeys(t *testing.T) {
	var groups Groups[string, int]
	for i, key := range []string{"b", "a", "b", "c"} {
		groups.Add(key, i)
	}
	got := ""
	for key, values := range groups.All {
		if key == "c" {
			break
		}
		got += fmt.Sprint(key, values)
	}
	if want := "b[0 2]a[1]"; got != want || groups.Len() != 3 {
		t.Errorf("got %s of %d groups, want %s of 3", got, groups.Len(), want)
	}
}

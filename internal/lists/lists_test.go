package lists

import (
	"fmt"
	"slices"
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

func isEven(n int) bool { return n%2 == 0 }

func TestSelections(t *testing.T) {
	list := []int{3, 2, 1, 4}
	for name, c := range map[string]struct{ got, want []int }{
		"AppendNew":          {AppendNew([]int{1}, 2, 1, 2), []int{1, 2}},
		"Without":            {Without(list, isEven), []int{3, 1}},
		"Filter":             {Filter(list, isEven), []int{2, 4}},
		"Head":               {Head(list, 2), []int{3, 2}},
		"Head of a few":      {Head(list, 9), []int{3, 2, 1, 4}},
		"SortedKeys":         {SortedKeys(map[int]bool{2: true, 1: true}), []int{1, 2}},
		"the list is intact": {list, []int{3, 2, 1, 4}},
	} {
		if !slices.Equal(c.got, c.want) {
			t.Errorf("%s: got %v, want %v", name, c.got, c.want)
		}
	}
	if n, found := Find(list, isEven); n != 2 || !found {
		t.Errorf("Find: got %d, %t, want the first match", n, found)
	}
	if _, found := Find([]int{1}, isEven); found {
		t.Error("Find found an item that does not match")
	}
}

func TestEqualKeysKeepTheirOrder(t *testing.T) {
	length := func(s string) int { return len(s) }
	list := []string{"bb", "c", "aa"}
	if got := MaxBy(list, length); got != "bb" {
		t.Errorf("MaxBy: got %q, want the first of the longest", got)
	}
	SortStableBy(list, length)
	if want := []string{"c", "bb", "aa"}; !slices.Equal(list, want) {
		t.Errorf("SortStableBy: got %v, want %v", list, want)
	}
}

func TestPointersChangeTheList(t *testing.T) {
	list := []int{1, 2, 3}
	for n := range Pointers(list) {
		if *n == 2 {
			break
		}
		*n = 7
	}
	*LastOrNil(list) = 9
	if want := []int{7, 2, 9}; !slices.Equal(list, want) || Last(list) != 9 {
		t.Errorf("got %v, want %v", list, want)
	}
	if LastOrNil(list[:0]) != nil {
		t.Error("an empty list has a last item")
	}
}

func TestContainsAny(t *testing.T) {
	if !ContainsAny([]int{1, 2}, []int{3, 2}) {
		t.Error("the common item was not found")
	}
	if ContainsAny([]int{1, 2}, []int{3}) || ContainsAny(nil, []int{3}) {
		t.Error("lists without a common item were accepted")
	}
}

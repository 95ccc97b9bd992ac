package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

func taking(minutes ...int) (tests []liveTest) {
	for i, m := range minutes {
		tests = append(tests, liveTest{test{name: fmt.Sprint("Test", i)}, time.Duration(m) * time.Minute})
	}
	return tests
}

func TestEachTestIsInOnePart(t *testing.T) {
	tests := taking(19, 12, 8, 8, 8, 8, 5, 3, 3, 1, 1)
	for count := 1; count <= len(tests); count++ {
		parts, _ := split(tests, count)
		all := slices.Concat(parts...)
		for _, x := range tests {
			if len(all) != len(tests) || !slices.Contains(all, x) {
				t.Errorf("%s is not in exactly one of %d parts: %v", x.name, count, parts)
			}
		}
		if slices.ContainsFunc(parts, func(part []liveTest) bool { return len(part) == 0 }) {
			t.Errorf("one of %d parts is empty: %v", count, parts)
		}
	}
}

func TestThePartsAreAsFewAsTheirTimeAllows(t *testing.T) {
	for _, row := range []struct {
		minutes []int
		want    int
	}{
		{[]int{10, 10, 10, 10}, 1},
		{[]int{10, 10, 10, 10, 1}, 2},
		{[]int{11, 11, 11}, 2},
		{[]int{30, 15, 15}, 1},
	} {
		if got := neededParts(taking(row.minutes...)); got != row.want {
			t.Errorf("%v: got %d parts, want %d", row.minutes, got, row.want)
		}
	}
}

func TestATestIsASweepThroughItsHelpers(t *testing.T) {
	const source = `package p
		func TestMain(m *testing.M)     { sweep.IsDrawn() }
		func TestDirect(t *testing.T)   { t.Run("x", func(t *testing.T) { sweep.Seeds(t, 1, 2) }) }
		func TestIndirect(t *testing.T) { eachStage() }
		func TestPlain(t *testing.T)    { walk() }
		func eachStage()                { sweep.Offset(8) }
		func walk()                     { walk() }`
	file, err := parser.ParseFile(token.NewFileSet(), "p_test.go", source, 0)
	if err != nil {
		t.Fatal(err)
	}
	want := []test{{"p", "TestDirect", true}, {"p", "TestIndirect", true}, {"p", "TestPlain", false}}
	if got := testsOf([]*ast.File{file}, "p"); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestTimesAreRead(t *testing.T) {
	for text, want := range map[string]string{
		"# a comment\nTestA 2m10s\n":        "map[TestA:2m10s] false",
		"TestA  2m10s\r\n\r\nTestB\t5s\r\n": "map[TestA:2m10s TestB:5s] false",
		"TestA 130\n":                       "map[] true",
		"TestA\n":                           "map[] true",
	} {
		path := filepath.Join(t.TempDir(), "times.txt")
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		times, err := readTimes(path)
		if got := fmt.Sprint(times, err != nil); got != want {
			t.Errorf("%q: got %s and the error %v, want %s", text, times, err, want)
		}
	}
}

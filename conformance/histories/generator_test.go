package main

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"kafsck/format/bundle"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func startWorker(t *testing.T, program string) *worker {
	t.Helper()
	w, err := newWorker(program)
	must(t, err)
	t.Cleanup(func() { must(t, w.close()) })
	return w
}

func TestEveryTopicSettingIsDrawnOrExplained(t *testing.T) {
	var want, got []string
	must(t, startWorker(t, "").askKafka(request{Verb: "settings"}, &want))
	slices.Sort(want)
	var changes []string
	for seed := range uint64(2000) {
		changes = append(changes, draw(seed)[fixedEvents:]...)
	}
	for _, s := range settings {
		got = append(got, s.name)
		isDrawn := slices.ContainsFunc(changes, func(event string) bool { return strings.HasPrefix(event, "set "+s.name+"=") })
		if isDrawn == (s.reason != "") {
			t.Errorf("%s: want either a history that changes it, or a reason", s.name)
		}
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("want a row in settings for each of LogConfig.configNames() (-):\n%s", diff)
	}
}

func TestSeedGivesTheSameFiles(t *testing.T) {
	w := startWorker(t, "")
	describe := func(seed uint64) []string {
		h, err := w.play(draw(seed))
		must(t, err)
		lines := h.Story
		must(t, filepath.WalkDir(h.Disks, func(path string, entry fs.DirEntry, err error) error {
			// The files of prestart have the time of the machine in them.
			if err != nil || entry.IsDir() || bundle.IsPrestartFile(entry.Name()) {
				return err
			}
			info, err := entry.Info()
			must(t, err)
			lines = append(lines, fmt.Sprintf("%s %v %x", strings.TrimPrefix(path, h.Disks), info.ModTime(), sha256.Sum256(read(t, path))))
			return nil
		}))
		return lines
	}
	for seed := range uint64(20) {
		first := describe(seed)
		if diff := cmp.Diff(first, describe(seed)); diff != "" {
			t.Errorf("seed %d: want the same events, bytes and file times in both runs:\n%s", seed, diff)
		}
	}
}

func TestShrinkKeepsOnlyWhatFails(t *testing.T) {
	script := []string{"cluster 2 elr", "create 1,2 preallocate=true", "wait 1", "produce 3 acks=1", "stop 2", "wait 6", "cut 1 torn batches=2", "start 1"}
	got := shrink(script, func(script []string) bool {
		text := strings.Join(script, " ")
		return strings.Contains(text, "produce") && strings.Contains(text, "torn")
	})
	want := []string{"cluster 2", "create 1,2", "produce 3", "cut 1 torn"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

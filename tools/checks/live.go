package main

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	liveModule = "conformance"
	liveTag    = "-tags=broker"
	// timesFile has the time that each live test has taken. It only balances the parts.
	timesFile = "conformance/live-times.txt"
	// logFolder gets the output of each test.
	logFolder = "conformance/target/live"

	// Brokers mostly wait, so two clusters run at a time. More would starve their heartbeats.
	clusters = 2
	// partTime leaves a part five of its 25 minutes for a slower machine.
	partTime = 20 * time.Minute
	// unknownTime is assumed for a test that timesFile lacks.
	unknownTime = 8 * time.Minute
)

// liveTest is a test with its expected time.
type liveTest struct {
	test
	takes time.Duration
}

// findLiveTests returns the tests that exist only with the build tag, the longest first.
func findLiveTests() (live []liveTest, err error) {
	tagged, err := findTests(liveModule, liveTag)
	if err != nil {
		return nil, err
	}
	others, err := findTests(liveModule)
	if err != nil {
		return nil, err
	}
	times, err := readTimes(timesFile)
	if err != nil {
		return nil, err
	}
	for _, t := range tagged {
		if !slices.Contains(others, t) {
			live = append(live, liveTest{t, cmp.Or(times[t.name], unknownTime)})
		}
	}
	slices.SortStableFunc(live, func(a, b liveTest) int { return cmp.Compare(b.takes, a.takes) })
	return live, nil
}

// readTimes reads lines such as "TestOrdinary 6m30s".
func readTimes(path string) (map[string]time.Duration, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	times := map[string]time.Duration{}
	for line := range strings.Lines(string(text)) {
		fields := strings.Fields(line)
		if len(fields) == 0 || strings.HasPrefix(line, "#") {
			continue
		}
		if times[fields[0]], err = time.ParseDuration(strings.Join(fields[1:], "")); err != nil {
			return nil, fmt.Errorf("%s: %s needs a time such as 6m30s: %w", path, fields[0], err)
		}
	}
	return times, nil
}

// split gives each test, from the longest on, to the cluster that is free first. It returns the parts, and the time of the longest.
func split(tests []liveTest, count int) (parts [][]liveTest, longest time.Duration) {
	parts = make([][]liveTest, count)
	busy := make([]time.Duration, count*clusters)
	for _, t := range tests {
		free := slices.Index(busy, slices.Min(busy))
		busy[free] += t.takes
		parts[free%count] = append(parts[free%count], t)
	}
	return parts, slices.Max(busy)
}

// neededParts returns the fewest parts of which none takes longer than partTime, or than the longest test.
func neededParts(tests []liveTest) int {
	for count := 1; ; count++ {
		if _, longest := split(tests, count); longest <= max(partTime, tests[0].takes) {
			return count
		}
	}
}

func printLiveParts() error {
	tests, err := findLiveTests()
	if err == nil {
		fmt.Println(neededParts(tests))
	}
	return err
}

// runLive takes a part such as "2/6".
func runLive(part string) error {
	var number, count int
	if _, err := fmt.Sscanf(part+"\n", "%d/%d\n", &number, &count); err != nil || number < 1 || number > count {
		return fmt.Errorf("the live tests take a part, such as 2/6 for the second of six, and not %q", part)
	}
	all, err := findLiveTests()
	if err != nil {
		return err
	}
	if count > len(all) {
		return fmt.Errorf("there are only %d live tests for %d parts", len(all), count)
	}
	parts, longest := split(all, count)
	fmt.Printf("part %s has %d of %d tests, and should take about %.0f minutes\n", part, len(parts[number-1]), len(all), longest.Minutes())
	var tests []test
	for _, t := range parts[number-1] {
		tests = append(tests, t.test)
	}
	return runOnClusters(tests)
}

func runOnClusters(tests []test) error {
	if err := os.MkdirAll(logFolder, 0o755); err != nil {
		return err
	}
	folder, err := os.MkdirTemp("", "kafsck-live-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(folder)
	compiled, err := compile(tests, folder, liveTag)
	if err != nil {
		return err
	}
	var (
		all     tally
		running sync.WaitGroup
		free    = make(chan struct{}, clusters)
	)
	for _, t := range tests {
		free <- struct{}{}
		running.Go(func() {
			defer func() { <-free }()
			r := compiled.run(t, nil, "-test.timeout=1h", "-test.v")
			if err := os.WriteFile(filepath.Join(logFolder, t.name+".txt"), r.output, 0o644); err != nil {
				r.err = err
			}
			all.add(t, t.name, r)
		})
	}
	running.Wait()
	fmt.Println("the output of each test is in", logFolder)
	return all.conclude()
}

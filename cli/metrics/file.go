package metrics

import (
	"fmt"
	"io"
	"os"
	"time"

	"kafsck/internal/exit"
	"kafsck/internal/lazy"
	"kafsck/internal/outfile"
)

// File is the metrics file of a run in progress.
type File struct {
	// Results stays nil unless the run gets through all partitions.
	Results *Results

	path  string
	start time.Time
}

// Begin replaces the file with one that says "not complete", so that a killed run does not leave
// the previous result behind.
func Begin(path string) (*File, error) {
	if !replaceable(path) {
		return nil, exit.Refusedf("--metrics %s exists and is not a metrics file of kafsck: choose another name; nothing was written", path)
	}
	f := &File{path: path, start: time.Now()}
	if err := f.write(f.status(0)); err != nil {
		return nil, err
	}
	return f, nil
}

// End writes the outcome of the run.
func (f *File) End(exitCode int) error {
	complete := 0
	if f.Results != nil && f.Results.SkippedSegments == 0 && f.Results.Scope.Quick.SkippedBytes == 0 && exitCode&^exit.Findings == 0 {
		complete = 1
	}
	t := f.status(complete)
	t.gauge("run_duration_seconds", fmt.Sprintf("%.3f", time.Since(f.start).Seconds()), "Duration of the run.")
	t.gauge("exit_code", exitCode, "Exit code of the run; absent while it runs and after it was killed.")
	if f.Results != nil {
		t.results(f.Results)
	}
	return f.write(t)
}

func (f *File) status(complete int) *text {
	t := &text{}
	t.gauge("run_complete", complete, "1 if the run ended with exit code 0 or 1 and skipped no part of a log.")
	t.gauge("run_timestamp_seconds", f.start.Unix(), "Time at which the run started.")
	return t
}

func (f *File) write(t *text) error {
	if err := outfile.Publish(f.path, t.Bytes()); err != nil {
		return fmt.Errorf("--metrics %s cannot be written: %w", f.path, err)
	}
	return nil
}

// ownLines matches an empty file, and one in which every line is about a metric of kafsck.
var ownLines = lazy.Regexp(`^((# (HELP|TYPE) kafsck_.*|kafsck_\w+(\{.*\})? -?[\d.]+)\n)*$`)

// maxOwnBytes is far more than the metrics take.
const maxOwnBytes = 1 << 20

// replaceable reports whether path may be overwritten with metrics. If the flag's value is forgotten, path is the first
// input.
func replaceable(path string) bool {
	if info, err := os.Lstat(path); err != nil || !info.Mode().IsRegular() {
		return err != nil // if Lstat failed for another reason, the write reports it
	}
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	content, err := io.ReadAll(io.LimitReader(f, maxOwnBytes))
	return err == nil && len(content) < maxOwnBytes && ownLines().Match(content)
}

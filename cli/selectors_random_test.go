package cli

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"kafsck/batch"
	"kafsck/internal/fixture"
	"kafsck/internal/lists"
	"kafsck/internal/sweep"
	"kafsck/internal/visible"
	"kafsck/segment"
)

// plainRecord is a record as a loop over the segments reads it, without the code that selects.
type plainRecord struct {
	batch.Record
	batch.Header
	file string
}

func (r plainRecord) String() string { return fmt.Sprintf("%d %q %q", r.Offset, r.Key, r.Value) }

func readPlainly(files []string) (all []plainRecord) {
	for _, file := range files {
		content := contentOf(file)
		for f, err := range segment.Walk(strings.NewReader(content), int64(len(content)), segment.ScanOptions{}) {
			sure(0, err)
			for r, err := range f.Batch.Records(batch.NewDecompressor(batch.DefaultLimit)) {
				sure(0, err)
				all = append(all, plainRecord{batch.Record{Offset: r.Offset, Timestamp: r.Timestamp, Key: bytes.Clone(r.Key), Value: bytes.Clone(r.Value)}, f.Batch.Header, file})
			}
		}
	}
	return all
}

// committedOffsets returns what a read_committed consumer gets from a log with this high watermark, and where it stops.
func committedOffsets(log []plainRecord, watermark int64) (committed map[int64]bool, stable int64) {
	committed = map[int64]bool{}
	open := map[int64][]int64{}
	for _, r := range log {
		switch {
		case r.Offset >= watermark:
		case r.Attributes.Control():
			isCommit := r.Key[3] == 1
			for _, offset := range open[r.ProducerID] {
				committed[offset] = isCommit
			}
			delete(open, r.ProducerID)
		case r.Attributes.Transactional():
			open[r.ProducerID] = append(open[r.ProducerID], r.Offset)
		default:
			committed[r.Offset] = true
		}
	}
	stable = watermark
	for _, offsets := range open {
		stable = min(stable, offsets[0])
	}
	return committed, stable
}

// pathForm is one way to name records of a log.
type pathForm struct {
	args  []string
	stdin string
	// named are the records in those files, and log has the records that show their outcome.
	named, log []plainRecord
	watermark  int64
	logStart   int64
}

// checkpointed returns the offset of a partition in a checkpoint, or 0.
func checkpointed(file, partition string) int64 {
	dash := strings.LastIndexByte(partition, '-')
	_, line, found := strings.Cut(contentOf(file), "\n"+partition[:dash]+" "+partition[dash+1:]+" ")
	if !found {
		return 0
	}
	return sure(strconv.ParseInt(strings.Fields(line)[0], 10, 64))
}

// pathFormsOf returns functions that each make a form of path for a partition directory.
func pathFormsOf(t *testing.T, dir string) []func(*rand.Rand) pathForm {
	logDir, name := filepath.Dir(dir), filepath.Base(dir)
	segments := glob(t, dir, "*.log")
	log := readPlainly(segments)
	watermark := checkpointed(logDir+"/replication-offset-checkpoint", name)
	logStart := checkpointed(logDir+"/log-start-offset-checkpoint", name)
	for _, file := range sure(filepath.Glob(dir + "/*.deleted")) { // dump and grep show these too, but they are no part of the log
		must(t, os.Remove(file))
	}
	entire := func(watermark int64, args ...string) func(*rand.Rand) pathForm {
		return func(*rand.Rand) pathForm {
			return pathForm{args: args, named: log, log: log, watermark: watermark, logStart: logStart}
		}
	}
	filled := lists.Filter(segments, func(file string) bool { return contentOf(file) != "" })
	some := func(random *rand.Rand) (files []string, records []plainRecord, content string) {
		first := random.IntN(len(filled))
		files = filled[first:min(first+1+random.IntN(3), len(filled))]
		for _, file := range files {
			content += contentOf(file)
		}
		return files, lists.Filter(log, func(r plainRecord) bool { return slices.Contains(files, r.file) }), content
	}
	return []func(*rand.Rand) pathForm{
		entire(watermark, dir),
		entire(watermark, "--partition", name, logDir),
		entire(watermark, segments...),
		entire(math.MaxInt64, linkTree(dir, filepath.Join(t.TempDir(), name))),
		func(random *rand.Rand) pathForm {
			files, records, _ := some(random)
			return pathForm{args: files, named: records, log: log, watermark: watermark, logStart: logStart}
		},
		func(random *rand.Rand) pathForm {
			_, records, content := some(random)
			return pathForm{args: []string{put(t.TempDir()+"/renamed.log", content)}, named: records, log: records, watermark: math.MaxInt64}
		},
		func(random *rand.Rand) pathForm {
			_, records, content := some(random)
			return pathForm{args: []string{"-"}, stdin: content, named: records, log: records, watermark: math.MaxInt64}
		},
	}
}

// randomSelection is some flags, with the records that they leave of a form of path.
type randomSelection struct {
	flags []string
	want  []plainRecord
	// leavesOut is set if --committed stops before a record that the other flags select.
	leavesOut bool
}

func selectAtRandom(random *rand.Rand, form pathForm, omitsDeleted bool) (s randomSelection) {
	s.want = form.named
	pick := func() plainRecord { return form.named[random.IntN(len(form.named))] }
	sometimes := func(keep func(plainRecord) bool, flags ...string) {
		if random.IntN(4) == 0 {
			s.flags = append(s.flags, flags...)
			s.want = lists.Filter(s.want, keep)
		}
	}
	for _, field := range []struct {
		flag, unit string
		of         func(plainRecord) int64
	}{
		{"--offsets", "", func(r plainRecord) int64 { return r.Offset }},
		{"--times", "ms", func(r plainRecord) int64 { return r.Timestamp }},
		{"--epochs", "", func(r plainRecord) int64 { return int64(r.PartitionLeaderEpoch) }},
	} {
		a, b := field.of(pick()), field.of(pick())
		first, last := min(a, b), max(a, b)
		sometimes(func(r plainRecord) bool { return first <= field.of(r) && field.of(r) <= last }, field.flag, fmt.Sprint(first, field.unit+"..", last, field.unit))
	}
	if omitsDeleted && !slices.Contains(s.flags, "--offsets") {
		s.want = lists.Filter(s.want, func(r plainRecord) bool { return r.Offset >= form.logStart })
	}
	if key := pick().Key; len(key) > 0 {
		typed := []string{visible.Quote(string(key)), visible.EscapeQuoted(string(key)), fmt.Sprintf("0x%x", key)}[random.IntN(3)]
		sometimes(func(r plainRecord) bool { return bytes.Equal(r.Key, key) }, "--key", typed)
	}
	sometimes(func(r plainRecord) bool { return r.Offset%3 != 0 }, "--where", "offset % 3 != 0")
	if random.IntN(2) == 0 {
		committed, stable := committedOffsets(form.log, form.watermark)
		s.flags = append(s.flags, "--committed")
		s.leavesOut = slices.ContainsFunc(s.want, func(r plainRecord) bool { return r.Offset >= stable && !r.Attributes.Control() })
		s.want = lists.Filter(s.want, func(r plainRecord) bool { return committed[r.Offset] && form.logStart <= r.Offset && r.Offset < stable })
	}
	if len(form.args) > 1 && form.args[0] != "--partition" { // dump counts in each file
		return s
	}
	switch count := 1 + random.IntN(12); random.IntN(4) {
	case 0:
		s.flags = append(s.flags, "--first", strconv.Itoa(count))
		s.leavesOut = s.leavesOut && len(s.want) < count
		s.want = lists.Head(s.want, count)
	case 1:
		s.flags = append(s.flags, "--last", strconv.Itoa(count))
		s.want = s.want[max(len(s.want)-count, 0):]
	}
	return s
}

func TestRandomSelectionsAgreeWithAPlainReading(t *testing.T) {
	var forms []func(*rand.Rand) pathForm
	for _, dir := range []string{"transactions/stage1-killed/broker-2/tx-orders-0", "transactions/stage2-clean/broker-2/tx-orders-0",
		"replica-rebuild/stage-b/broker-3/d1.rebuild-0"} {
		forms = append(forms, pathFormsOf(t, filepath.Join(fixture.Unpack(t, path.Dir(dir)), path.Base(dir)))...)
	}
	for _, seed := range sweep.Seeds(t, 1, fixture.Size(50, 1_000)) {
		random := rand.New(rand.NewPCG(seed, 0))
		form := forms[random.IntN(len(forms))](random)
		for _, verb := range selectingCommands {
			// Unlike the others, export leaves out what Kafka has deleted, unless it is given the files or the offsets.
			omitsDeleted := verb[0] == "export" && !strings.HasSuffix(lists.Last(form.args), ".log")
			s := selectAtRandom(rand.New(rand.NewPCG(seed, 1)), form, omitsDeleted)
			var want, got []string
			for _, r := range s.want {
				if verb[0] != "grep" || !r.Attributes.Control() {
					want = append(want, r.String())
				}
			}
			args := slices.Concat(verb, s.flags, form.args)
			code, out, errs := kafsckReading(form.stdin, args...)
			for _, r := range typedLines[struct {
				Offset     int64
				Key, Value []byte
			}](t, out, "record") {
				got = append(got, plainRecord{Record: batch.Record{Offset: r.Offset, Key: r.Key, Value: r.Value}}.String())
			}
			wantCode := 0
			if verb[0] == "grep" && len(want) == 0 {
				wantCode = 1
			}
			if !slices.Equal(got, want) || code != wantCode {
				t.Errorf("seed %d: %q: exit code %d and %d records, want %d and %d\n%s", seed, args, code, len(got), wantCode, len(want), errs)
			}
			if s.leavesOut && !strings.Contains(errs, "--committed") {
				t.Errorf("seed %d: %q does not say that it ends early: %s", seed, args, errs)
			}
		}
	}
}

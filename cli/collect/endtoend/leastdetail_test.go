package endtoend

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kafsck/incident/model"
	"kafsck/internal/fixture"
	"kafsck/internal/spans"
	"kafsck/internal/sweep"
	"kafsck/replica"
)

// With these flags and the smallest probes, the bundle of a small log behaves like that of a large one.
var leastDetail = map[string][]string{"quick": {"--detail=1KiB", "--quick"}, "full": {"--detail=1KiB"}}

// beyondEpochs lists the recordings with a fault that leader epochs cannot show; see docs/limits.md.
var beyondEpochs = map[*regexp.Regexp]string{
	regexp.MustCompile(`/(BR-25[ab]|down-without-quorum|fork-in-damage|pipeline-and-two-exports|damage-(different-places|everywhere|leader)|` +
		`marker-replaced-by-abort|same-epoch-two-contents)/quick$`): "the damage is in bytes that a quick run skips",
}

// These recordings show the limits of one visit that docs/limits.md names.
var planNeedsMore = regexp.MustCompile(`/(diverged-and-dead|recovery-unclean-election/incident)/`)

type jsonLine struct {
	Type, Partition, Committed, Command, Collect, Headline, Policy, Cause string
	From, To                                                              *int64
	HeldBy                                                                []any
	About                                                                 bool
	AtRisk                                                                any // true in a loss, and totals in a verdict
	UncountedPartitions                                                   int
}

func (r result) decoded(kind string) (list []jsonLine) {
	for text := range strings.Lines(r.out) {
		var l jsonLine
		if strings.HasPrefix(text, `{"type":"`+kind+`"`) {
			must(0, json.Unmarshal([]byte(text), &l))
			list = append(list, l)
		}
	}
	return list
}

type lossKind struct {
	partition    string
	atRisk, held bool
}

// lostOffsets returns the offsets of the losses that count. An unknown end counts as one offset.
func lostOffsets(r result) (offsets map[lossKind][]replica.Span, estimated map[string]bool) {
	offsets = map[lossKind][]replica.Span{}
	estimated = map[string]bool{}
	for _, l := range r.decoded("loss") {
		if l.Committed == "no" {
			continue
		}
		from := *cmp.Or(l.From, new(int64(-1)))
		kind := lossKind{l.Partition, l.AtRisk == true, len(l.HeldBy) > 0}
		offsets[kind] = spans.Merge(append(offsets[kind], replica.Span{From: from, To: *cmp.Or(l.To, new(from+1))}))
		estimated[l.Partition] = estimated[l.Partition] || l.About
	}
	return offsets, estimated
}

func TestLeastDetailNamesTheRangesOfCopies(t *testing.T) {
	t.Setenv("KAFSCK_QUICK_PROBE_BYTES", "1")
	eachStageOf(t, []string{"resent-tail", "short-power-cut"}, func(t *testing.T, stage string) {
		copies := kafsck(t, "loss", "--json", stage)
		for name, flags := range leastDetail {
			t.Run(name, func(t *testing.T) {
				for pattern, why := range beyondEpochs {
					if pattern.MatchString(t.Name()) {
						t.Skip(why)
					}
				}
				bundles := collectAll(t, stage, flags...)
				first := kafsck(t, "loss", "--json", bundles)
				sameRanges(t, first, copies)
				if slices.ContainsFunc(copies.decoded("loss"), func(l jsonLine) bool { return len(l.HeldBy) > 0 }) {
					oneVisitIsEnough(t, stage, bundles, first, copies)
				}
			})
		}
	})
}

func sameRanges(t *testing.T, bundles, copies result) {
	t.Helper()
	leftOut := map[string]bool{}
	for _, l := range bundles.decoded("undetermined") {
		if l.Collect != "" {
			leftOut[l.Partition] = true
		}
	}
	for _, name := range unseenKeyLosses(bundles, copies) {
		leftOut[name] = true
	}
	got, estimated := lostOffsets(bundles)
	want, _ := lostOffsets(copies)
	for _, v := range bundles.decoded("verdict") {
		if v.UncountedPartitions < len(leftOut) {
			t.Errorf("%d partitions are left out of %q", len(leftOut), v.Headline)
		}
	}
	compacted := map[string]bool{}
	for _, l := range copies.decoded("ruling") {
		compacted[l.Partition] = l.Policy == "compact"
	}
	kinds := maps.Clone(want)
	maps.Copy(kinds, got)
	for kind := range kinds {
		same := slices.Equal(got[kind], want[kind])
		// Only hashes show which offsets of a range the cleaner has emptied, or a producer has sent again.
		covers := slices.Equal(got[kind], spans.Merge(slices.Concat(got[kind], want[kind])))
		refinable := estimated[kind.partition] && (compacted[kind.partition] || hull(got[kind]) == hull(want[kind]))
		// The first records of a compacted range may be left only in a .deleted file, which takes hashes to see.
		sameEnd := compacted[kind.partition] && hull(got[kind]).To == hull(want[kind]).To
		agrees := same || refinable && (covers || sameEnd)
		if !agrees && !leftOut[kind.partition] {
			t.Errorf("%+v: the bundles show %v, and the copies %v", kind, got[kind], want[kind])
		}
	}
}

// unseenKeyLosses names the partitions in which only the copies show that the leader lacks the latest value of a key.
func unseenKeyLosses(bundles, copies result) (names []string) {
	seen := bundles.decoded("loss")
	for _, l := range copies.decoded("loss") {
		same := func(o jsonLine) bool { return o.Partition == l.Partition && o.Cause == l.Cause }
		if l.Cause == model.CauseRecordLoss && !slices.ContainsFunc(seen, same) {
			names = append(names, l.Partition)
		}
	}
	return names
}

func hull(list []replica.Span) replica.Span {
	if len(list) == 0 {
		return replica.Span{}
	}
	return replica.Span{From: list[0].From, To: list[len(list)-1].To}
}

// visit runs collect --tails on every broker, each without the bundles that the others add.
func visit(t *testing.T, stage, bundles, suffix string) {
	added := t.TempDir()
	collectInto(t, stage, added, suffix, "--tails", bundles)
	must(0, os.CopyFS(bundles, os.DirFS(added)))
}

// A quick run reads an end that prestart has kept from a later offset on, and names its segment after that offset.
var keptSegment = regexp.MustCompile(`("state":"prestart","file":"[^"]*/)\d+\.log`)

func (r result) losses() []line {
	r.out = keptSegment.ReplaceAllString(r.out, "$1")
	return r.lines("loss", "undetermined")
}

func oneVisitIsEnough(t *testing.T, stage, bundles string, before, copies result) {
	visit(t, stage, bundles, ".tails")
	after := kafsck(t, "loss", "--json", bundles)
	sameLines(t, "after --tails", after.losses(), copies.losses())
	if len(unseenKeyLosses(before, copies)) > 0 { // only the hashes of the first visit show which records to fetch
		visit(t, stage, bundles, ".keys")
		after = kafsck(t, "loss", "--json", bundles)
	}
	steps := after.decoded("step")
	// A plan takes the latest values of keys from other replicas, and only the hashes of this visit show which are missing.
	if !strings.Contains(kafsck(t, "diff", "--json", bundles).out, `"kind":"record-loss"`) && !planNeedsMore.MatchString(t.Name()) {
		steps = append(steps, kafsck(t, "repair", "plan", "--json", bundles).decoded("step")...)
	}
	for _, step := range steps {
		forMetadata := strings.Contains(step.Command, "__cluster_metadata") // unmasked, so it is never fetched unasked
		if strings.HasPrefix(step.Command, "kafsck collect") && !forMetadata {
			t.Errorf("a second visit: %.300s", strings.ReplaceAll(step.Command, stage, ""))
		}
	}
	got := exported(t, bundles)
	want := exported(t, stage)
	for i := range min(len(got), len(want)) {
		// --tails takes the longest holder, which may have a marker that the first holder lacks.
		if strings.Contains(want[i].text, "transactionState:open") {
			got[i].text = endedState.ReplaceAllString(got[i].text, "transactionState:open")
		}
	}
	sameLines(t, "the export", got, want)
}

var endedState = regexp.MustCompile(`transactionState:(committed|aborted)`)

// exported returns the lost records, without the fields that depend on the holder or on the leader's records.
func exported(t *testing.T, path string) (list []line) {
	for _, l := range kafsck(t, "export", "--lost", path).lines("record") {
		var fields map[string]any
		must(0, json.Unmarshal([]byte(l.text), &fields))
		for _, name := range []string{"broker", "file", "batchPosition", "leaderEpoch", "mark", "markOffset", "duplicateBy"} {
			delete(fields, name)
		}
		list = append(list, line{text: fmt.Sprint(fields)})
	}
	return list
}

var plannedTransactions = regexp.MustCompile(`"transactions":\[\{.*?\}\]`)

func TestATruncationNeedsOnlyTheTransactionsAcrossIt(t *testing.T) {
	t.Setenv("KAFSCK_QUICK_PROBE_BYTES", "1")
	stage := fixture.Unpack(t, "drills/two-lost-markers")
	bundles := collectAll(t, stage, leastDetail["quick"]...)
	visit(t, stage, bundles, ".tails")
	got := plannedTransactions.FindAllString(kafsck(t, "repair", "plan", "--json", bundles).out, -1)
	want := plannedTransactions.FindAllString(kafsck(t, "repair", "plan", "--json", stage).out, -1)
	if len(want) == 0 || !slices.Equal(got, want) {
		t.Errorf("the plan changes these transactions on bundles:\n%s\nand these on copies:\n%s", got, want)
	}
}

func TestTailsAfterTheTruncation(t *testing.T) {
	root := fixture.Unpack(t, "unclean-election")
	bundles := collectAll(t, root+"/stage-b", "--quick")
	kafsck(t, "collect", root+"/stage-c/broker-1", "--tails", bundles, "--out", bundles+"/late.kafsck").want(t, 2, "offsets 100–199 are gone")
	for _, step := range kafsck(t, "--json", bundles).decoded("step") {
		if strings.Contains(step.Command, "--tails") {
			t.Errorf("another visit cannot help: %s", step.Command)
		}
	}
}

func TestEverythingAfterTheEndIsLag(t *testing.T) {
	t.Setenv("KAFSCK_QUICK_PROBE_BYTES", "1")
	eachStageOf(t, []string{"lagging-follower"}, sameLag)
}

func TestAForkContinuesOverATornBatch(t *testing.T) {
	t.Setenv("KAFSCK_QUICK_PROBE_BYTES", "1")
	sameLag(t, fixture.Unpack(t, "drills/deleted-after-election"))
}

// After a torn header, commonEnd is the end of the other replica's batch. Only that batch's header shows it.
var commonEnd = regexp.MustCompile(`"commonEnd":\d+,`)

// sameLag compares the lag that quick bundles show with that of the copies. The bundles may leave a partition
// undetermined, if they name the detail that settles it.
func sameLag(t *testing.T, stage string) {
	bundles := kafsck(t, "diff", "--json", collectAll(t, stage, leastDetail["quick"]...))
	copies := kafsck(t, "diff", "--json", stage)
	lag := func(r result) (list []line) {
		for _, l := range r.lines("divergence") {
			if strings.Contains(l.text, `"kind":"behind"`) {
				l.text = commonEnd.ReplaceAllString(l.text, "")
				list = append(list, l)
			}
		}
		return list
	}
	got := lag(bundles)
	want := lag(copies)
	for _, u := range bundles.decoded("undetermined") {
		want = slices.DeleteFunc(want, func(l line) bool {
			return u.Collect != "" && l.Partition == u.Partition && !slices.Contains(got, l)
		})
	}
	sameLines(t, "lag", got, want)
}

func TestTailsUnderANamedLeader(t *testing.T) {
	stage := fixture.Unpack(t, "unclean-election/stage-b")
	bundles := collectAll(t, stage, "--quick")
	leader := "--leader=" + kafsck(t, "loss", "--json", bundles).decoded("loss")[0].Partition + "=1"
	visits := func() []jsonLine {
		all := kafsck(t, "--json", "--stopped", "--keep", filepath.Join(t.TempDir(), "incident-1"), leader, bundles).decoded("step")
		return slices.DeleteFunc(all, func(l jsonLine) bool { return !strings.Contains(l.Command, "--tails") })
	}
	if list := visits(); len(list) == 0 || !strings.Contains(list[0].Command, leader) {
		t.Fatalf("no visit has %s: %v", leader, list)
	}
	collectInto(t, stage, bundles, ".tails", leader, "--tails", bundles)
	if list := visits(); len(list) > 0 {
		t.Errorf("a second visit: %s", list[0].Command)
	}
	kafsck(t, "collect", stage+"/broker-1", leader, "--out", "-").want(t, 64, "--leader needs --tails")
}

func TestTinyThresholdsWithLeastDetail(t *testing.T) { sweep.WithTinyThresholds(t, "^TestLeastDetail") }

package logedit_test

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"kafsck/repair"
	"kafsck/repair/plan"
	"kafsck/repair/plantest"
)

// logKinds are the actions that change .log files.
var logKinds = []plan.Kind{plan.CutTail, plan.Reorder, plan.TakeRange, plan.Quarantine, plan.Truncate, plan.SplitSegment}

// outcome is what a plan does to the log of broker 1. It is empty if the log stays as it is.
type outcome struct {
	kind    plan.Kind
	log     string
	loses   string
	confirm bool
}

func repairOf(t *testing.T, opt repair.BuildOptions, replicas ...string) outcome {
	t.Helper()
	disks := plantest.Draw(t, replicas...)
	p, err := repair.Build(t.Context(), disks.Open(t), opt)
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range p.Actions {
		if *p.Roots[a.Root].Broker == 1 && slices.Contains(logKinds, a.Kind) {
			return outcome{a.Kind, disks.Result(p, a.Root), plantest.Losses(a.Loses), a.Confirm}
		}
	}
	return outcome{}
}

type rule struct {
	name     string
	replicas []string
	want     outcome
}

func checkRules(t *testing.T, rules []rule) {
	t.Parallel()
	for _, r := range rules {
		t.Run(r.name, func(t *testing.T) {
			if got := repairOf(t, repair.BuildOptions{}, r.replicas...); got != r.want {
				t.Errorf("%q\n got %+v\nwant %+v", r.replicas, got, r.want)
			}
		})
	}
}

const intact = "0-9 10-19 20-29 30-39"

func TestEndOfLog(t *testing.T) {
	checkRules(t, []rule{
		{"An intact log is left alone", []string{intact, intact}, outcome{}},
		{"A shorter replica is left to its leader", []string{"0-9 10-19", intact}, outcome{}},
		{"A partly written batch is cut without confirmation", []string{"0-9 10-19~"}, outcome{kind: plan.CutTail, log: "0-9"}},
		{"A partly written batch is cut even if another replica has it", []string{"0-9 10-19~", intact}, outcome{kind: plan.CutTail, log: "0-9"}},
		{"Zeros at the end are cut without confirmation", []string{"0-9 10-19 zeros"}, outcome{kind: plan.CutTail, log: "0-9 10-19"}},
		{"The last segment stays, empty, if its only batch is partly written", []string{"0-9 | 10-19~"}, outcome{kind: plan.CutTail, log: "0-9 |10"}},
		{"An empty segment above the new end is removed, because it would hide the missing offsets", []string{"0-9 10-19~ |20"}, outcome{kind: plan.CutTail, log: "0-9"}},
		{"An empty segment below the end is removed, because it would hide batches", []string{"0-9 10-19 |10"}, outcome{kind: plan.CutTail, log: "0-9 10-19"}},
		{"So is one that has only zeros", []string{"0-9 10-19 |10 zeros"}, outcome{kind: plan.CutTail, log: "0-9 10-19"}},
		{"A crash leaves no junk, so removing it needs confirmation", []string{"0-9 junk hw=10"}, outcome{kind: plan.Quarantine, log: "0-9", confirm: true}},
		{"Junk below the high watermark loses the committed offsets", []string{"0-9 junk hw=30", intact}, outcome{plan.Quarantine, "0-9", "10-29[2]", true}},
		{"A complete last batch that fails its CRC is a loss", []string{"0-9 10-19!"}, outcome{plan.Quarantine, "0-9", "10-19[]", true}},
		{"The end of a log is never taken from another replica, but the loss names that replica", []string{"0-9 10-19!", intact}, outcome{plan.Quarantine, "0-9", "10-19[2]", true}},
	})
}

func TestDamageInsideLog(t *testing.T) {
	checkRules(t, []rule{
		{"A damaged batch is replaced from a replica that has both neighbours", []string{"0-9 10-19! 20-29", intact}, outcome{kind: plan.TakeRange, log: "0-9 10-19<2 20-29"}},
		{"A damaged first batch needs only the batch after it", []string{"0-9! 10-19", intact}, outcome{kind: plan.TakeRange, log: "0-9<2 10-19"}},
		{"Without another replica only the damaged batch is dropped", []string{"0-9 10-19! 20-29"}, outcome{plan.Quarantine, "0-9 20-29", "10-19[]", true}},
		{"A replica that is damaged at the same place cannot help", []string{"0-9 10-19! 20-29", "0-9 10-19! 20-29"}, outcome{plan.Quarantine, "0-9 20-29", "10-19[]", true}},
		{"A replica that has diverged cannot help", []string{"0-9 10-19! 20-29", "0-9 e1 10-19 20-29"}, outcome{plan.Quarantine, "0-9 20-29", "10-19[]", true}},
		{"A replica that diverges after the damage is not used, but the loss says that it has the records",
			[]string{"0-9 10-19! e1 20-29", "0-9 10-19 e2 20-29"}, outcome{plan.Quarantine, "0-9 20-29", "10-19[2]", true}},
		{"A replica that ends inside the damage is not used, but the loss says what it has",
			[]string{"0-9 10-19! 20-29! 30-39", "0-9 10-19"}, outcome{plan.Quarantine, "0-9 30-39", "10-19[2] 20-29[]", true}},
		{"Two damaged replicas fill a hole together if they overlap by a batch",
			[]string{"0-9 10-19! 20-29! 30-39! 40-49", "0-9 10-19 20-29 30-39! 40-49", "0-9 10-19! 20-29 30-39 40-49"},
			outcome{kind: plan.TakeRange, log: "0-9 10-19<2 20-29<2 30-39<3 40-49"}},
		{"The action is named after its most serious change", []string{"0-9 10-19! 20-29 30-39! 40-49", "0-9 10-19 20-29"},
			outcome{plan.Quarantine, "0-9 10-19<2 20-29 40-49", "30-39[]", true}},
		{"Zeros in place of a batch are a loss", []string{"0-9 zeros 20-29"}, outcome{plan.Quarantine, "0-9 20-29", "10-19[]", true}},
		{"Junk between consecutive offsets is removed without confirmation", []string{"0-9 junk 10-19"}, outcome{kind: plan.Quarantine, log: "0-9 10-19"}},
		{"So is a damaged repeat, because no offset is missing", []string{"0-9 10-19 10-19! 20-29"}, outcome{kind: plan.Quarantine, log: "0-9 10-19 20-29"}},
		{"So is a damaged batch from elsewhere", []string{"0-9 50-59! 10-19 20-29"}, outcome{kind: plan.Quarantine, log: "0-9 10-19 20-29"}},
		{"A segment without any intact batch is removed", []string{"0-9 | 10-19! | 20-29"}, outcome{plan.Quarantine, "0-9 | 20-29", "10-19[]", true}},
		{"Replaced batches go into the segments that their offsets belong to", []string{"0-9 10-19! | 20-29! 30-39", intact}, outcome{kind: plan.TakeRange, log: "0-9 10-19<2 | 20-29<2 30-39"}},
	})
}

func TestMissingAndMisplacedBatches(t *testing.T) {
	checkRules(t, []rule{
		{"Missing offsets are taken from another replica", []string{"0-9 20-29 30-39", intact}, outcome{kind: plan.TakeRange, log: "0-9 10-19<2 20-29 30-39"}},
		{"A missing segment comes back as a segment", []string{"0-9 | 30-39", "0-9 | 10-19 | 20-29 | 30-39"}, outcome{kind: plan.TakeRange, log: "0-9 | 10-19<2 | 20-29<2 | 30-39"}},
		{"Missing offsets that no replica has are not repaired", []string{"0-9 20-29 30-39"}, outcome{}},
		{"Two swapped batches are put back in order", []string{"0-9 20-29 10-19 30-39"}, outcome{kind: plan.Reorder, log: intact}},
		{"An exact repeat is dropped without confirmation", []string{"0-9 10-19 10-19 20-29"}, outcome{kind: plan.Quarantine, log: "0-9 10-19 20-29"}},
		{"A second batch with other records is a loss", []string{"0-9 10-19 10-19* 20-29"}, outcome{plan.Quarantine, "0-9 10-19 20-29", "10-19[]", true}},
		{"A batch with a wrong epoch is replaced from another replica", []string{"0-9 10-19^7 20-29", intact}, outcome{kind: plan.TakeRange, log: "0-9 10-19<2 20-29"}},
		{"Without one it is dropped if its epoch is above all others", []string{"0-9 10-19^7 20-29"}, outcome{plan.Quarantine, "0-9 20-29", "10-19[]", true}},
		{"It stays if its epoch is the latest one, because followers can fetch it", []string{"0-9 10-19^2 20-29 e2 30-39 40-49"}, outcome{}},
		{"A segment is split where an offset would not fit its index", []string{"0-9(deltas=0+9) 2147483648-2147483657 cleaner=0"},
			outcome{kind: plan.SplitSegment, log: "0-9 | 2147483648-2147483657"}},
	})
}

// The first batch of these logs has fewer records than offsets, which shows that they were compacted.
func TestCompactedLog(t *testing.T) {
	const first = "0-9(deltas=0+9) "
	checkRules(t, []rule{
		{"A gap that the cleaner can have left is not filled", []string{first + "20-29(key=a) | 30-39 cleaner=30", first + "10-19(key=a) 20-29(key=a) | 30-39"}, outcome{}},
		{"A gap in the newest segment is filled, because the cleaner never touches that segment",
			[]string{first + "| 10-19 30-39", first + "| 10-19 20-29 30-39"}, outcome{kind: plan.TakeRange, log: "0-9 | 10-19 20-29<2 30-39"}},
		{"So is a gap at the very start of that segment",
			[]string{first + "|10 20-29", first + "| 10-19 20-29"}, outcome{kind: plan.TakeRange, log: "0-9 | 10-19<2 20-29"}},
		{"Only the batch that a damaged header describes is taken",
			[]string{first + "20-29(key=a)! 30-39 | 40-49", first + "10-19(key=a) 20-29(key=a) 30-39 | 40-49"}, outcome{kind: plan.TakeRange, log: "0-9 20-29<2 30-39 | 40-49"}},
		{"A more compacted batch is taken only with confirmation",
			[]string{first + "10-19! 20-29 | 30-39", first + "10-19(deltas=9) 20-29 | 30-39"}, outcome{plan.TakeRange, "0-9 10-19<2 20-29 | 30-39", "10-19[]", true}},
		{"A value that only another replica has is taken only with confirmation, because that replica may have lost its tombstone",
			[]string{first + "20-29 | 30-39 hw=40", first + "10-19 20-29 | 30-39 hw=40 leader"}, outcome{kind: plan.TakeRange, log: "0-9 10-19<2 20-29 | 30-39", confirm: true}},
		{"A segment of zeros is a loss if its time index has an entry, even if its size looks preallocated",
			[]string{first + "|10 [raw zeros=2000] [file 00000000000000000010.timeindex hex=000001900000000000000009] | 20-29"}, outcome{plan.Quarantine, "0-9 | 20-29", "10-19[]", true}},
		{"A replica that has diverged cannot help", []string{first + "10-19! 20-29 | 30-39", first + "e1 10-19 20-29 | 30-39"},
			outcome{plan.Quarantine, "0-9 20-29 | 30-39", "10-19[]", true}},
	})
}

func TestOldSegmentsBesideCompactedOne(t *testing.T) {
	const old = "| 10-19 20-29 | 30-39 40-49 "
	checkRules(t, []rule{
		{"The compacted segment stays, and the old ones go", []string{"|0 20-29(deltas=9) 50-59 " + old + "| 60-69 cleaner=60"},
			outcome{plan.Quarantine, "|0 20-29 50-59 | 60-69", "10-49[]", true}},
		{"The cleaner's checkpoint is enough if the compacted segment has no gap", []string{"|0 40-49(deltas=9) 50-59 " + old + "| 60-69 cleaner=60"},
			outcome{plan.Quarantine, "|0 40-49 50-59 | 60-69", "10-49[]", true}},
		{"The time index confirms a single batch", []string{"|0 50-59(deltas=9) [file 00000000000000000000.timeindex hex=0000018bcfe5683b0000003b] " + old + "| 60-69 cleaner=60"},
			outcome{plan.Quarantine, "|0 50-59 | 60-69", "10-49[]", true}},
		{"Old batches after the compacted segment's end stay, in a segment that hides nothing", []string{"|0 20-29(deltas=9) 30-39 " + old + "| 60-69 cleaner=60"},
			outcome{plan.Quarantine, "|0 20-29 30-39 | 40-49 | 60-69", "10-39[]", true}},
		{"A segment that was overwritten with a later one replaces nothing", []string{"0-9 |10 50-59 60-69 | 30-39 40-49 | 50-59 60-69"},
			outcome{plan.Quarantine, "0-9 | 30-39 40-49 | 50-59 60-69", "10-29[]", true}},
	})
}

// A batch below its segment's name has a damaged offset, so the cleaner does not excuse its loss.
func TestBatchBelowItsSegmentIsNoOldSegment(t *testing.T) {
	t.Parallel()
	p, err := repair.Build(t.Context(), plantest.Draw(t, "|0 10-19(deltas=9) |20 4-7 30-39 | 40-49 cleaner=40").Open(t), repair.BuildOptions{})
	if err != nil {
		t.Fatal(err)
	}
	isCounted := func(l plan.PlanLoss) bool { return l.Records != nil && *l.Records == 4 }
	if !slices.ContainsFunc(p.Actions, func(a plan.Action) bool { return slices.ContainsFunc(a.Loses, isCounted) }) {
		t.Errorf("no action counts its 4 records as lost: %+v", p.Actions)
	}
}

func TestDroppedBatchWithValidCRCIsNamed(t *testing.T) {
	t.Parallel()
	p, err := repair.Build(t.Context(), plantest.Draw(t, "0-9 |10 50-59 60-69 | 30-39 40-49 | 50-59 60-69").Open(t), repair.BuildOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if !slices.ContainsFunc(p.Actions, func(a plan.Action) bool { return strings.Contains(a.Why, "have the offsets 50–69") }) {
		t.Errorf("no action states the offsets in the headers: %+v", p.Actions)
	}
}

func TestTruncation(t *testing.T) {
	const diverged, elected = "0-9 10-19 | 20-29", "0-9 e1 10-19 20-29"
	checkRules(t, []rule{
		{"A replica is truncated where it diverges from the leader", []string{diverged, elected + " leader"}, outcome{plan.Truncate, "0-9", "10-29[]", true}},
		{"A replica with the same records is no holder if the plan truncates it too", []string{diverged, elected + " leader", diverged}, outcome{plan.Truncate, "0-9", "10-29[]", true}},
		{"A swapped batch below the divergence stays", []string{"0-9 20-29 10-19 30-39", "0-9 10-19 e1 20-29 leader"}, outcome{plan.Truncate, "0-9 10-19", "20-39[]", true}},
		{"The leader is never truncated", []string{diverged + " leader", elected}, outcome{}},
		{"One other replica is not enough if the leader is unknown", []string{diverged, elected}, outcome{}},
		{"Two replicas that agree are enough", []string{diverged + " hw=10", elected, elected}, outcome{plan.Truncate, "0-9", "10-29[]", true}},
	})
}

// These rows lie exactly on the limit of a rule, or one step beyond it.
func TestLimits(t *testing.T) {
	const first = "0-9(deltas=0+9) "
	checkRules(t, []rule{
		{"A single missing offset is taken", []string{"0-9 11-19 20-29", "0-9 10 11-19 20-29"}, outcome{kind: plan.TakeRange, log: "0-9 10<2 11-19 20-29"}},
		{"So is one before the last batch, if another replica shows that no bit has flipped", []string{"0-9 11-19", "0-9 10 11-19"}, outcome{kind: plan.TakeRange, log: "0-9 10<2 11-19"}},
		{"A flipped bit in the last offset is still damage", []string{"0-9 11-19", "0-9 10 11-19*"}, outcome{plan.Quarantine, "0-9", "10-18[]", true}},
		{"A single damaged offset is a loss", []string{"0-9 10! 11-19"}, outcome{plan.Quarantine, "0-9 11-19", "10-10[]", true}},
		{"Zeros between consecutive offsets lose nothing", []string{"0-9 zeros 10-19"}, outcome{kind: plan.Quarantine, log: "0-9 10-19"}},
		{"Junk at the high watermark loses no offset", []string{"0-9 junk hw=10", intact}, outcome{kind: plan.Quarantine, log: "0-9", confirm: true}},
		{"Junk one offset below it loses that offset", []string{"0-9 junk hw=11", intact}, outcome{plan.Quarantine, "0-9", "10-10[2]", true}},
		{"Missing offsets that end at the log start are not taken", []string{"|0 10-19 20-29~ logstart=10", intact}, outcome{kind: plan.CutTail, log: "|0 10-19"}},
		{"They are taken if one of them is above it", []string{"|0 10-19 20-29~ logstart=9", intact}, outcome{kind: plan.TakeRange, log: "0-9<2 10-19"}},
		{"An empty segment at the new end stays", []string{"0-9 10-19~ |10"}, outcome{kind: plan.CutTail, log: "0-9 |10"}},
		{"An empty segment between two others stays", []string{"0-9 |10 |11 11-19 20-29~"}, outcome{kind: plan.CutTail, log: "0-9 |10 | 11-19"}},
		{"The only segment stays if a truncation empties it", []string{"0-9 10-19", "e1 0-9 10-19 leader"}, outcome{plan.Truncate, "|0", "0-19[]", true}},
		{"A second first batch with other records is a loss", []string{"0-9 0-9* 10-19 20-29"}, outcome{plan.Quarantine, "0-9 10-19 20-29", "0-9[]", true}},
		{"A batch whose wrong epoch is the latest one stays during another repair", []string{"0-9 10-19^2 20-29 30-39 e2 40-49 50-59 60-69~"},
			outcome{kind: plan.CutTail, log: "0-9 10-19 20-29 30-39 40-49 50-59"}},
		{"One epoch higher it is dropped", []string{"0-9 10-19^3 20-29 30-39 e2 40-49 50-59"}, outcome{plan.Quarantine, "0-9 20-29 30-39 40-49 50-59", "10-19[]", true}},
		{"A compacted donor may end with the damaged batch", []string{first + "10-19! 20-29 | 30-39", first + "10-19"},
			outcome{kind: plan.TakeRange, log: "0-9 10-19<2 20-29 | 30-39"}},
		{"It may begin with that batch", []string{first + "10-19! 20-29 | 30-39", "10-19 20-29 | 30-39 logstart=10"},
			outcome{kind: plan.TakeRange, log: "0-9 10-19<2 20-29 | 30-39"}},
		{"It may diverge after the batch that follows the damage", []string{first + "10-19! 20-29 | 30-39 40-49 leader", first + "10-19 20-29 | e1 30-39 40-49"},
			outcome{kind: plan.TakeRange, log: "0-9 10-19<2 20-29 | 30-39 40-49"}},
		{"Of two donors that are compacted alike, the first is used", []string{first + "10-19! 20-29 | 30-39", first + "10-19(deltas=9) 20-29 | 30-39", first + "10-19(deltas=9) 20-29 | 30-39"},
			outcome{plan.TakeRange, "0-9 10-19<2 20-29 | 30-39", "10-19[]", true}},
	})
}

func TestLostRecordsAreCounted(t *testing.T) {
	t.Parallel()
	for _, r := range []struct {
		name     string
		replicas []string
		want     []int64 // for each loss; -1 if the number is unknown
	}{
		{"A damaged header may claim a record for every offset", []string{"0-9 10-19! 20-29"}, []int64{10}},
		{"So may the header of a second batch", []string{"0-9 10-19 10-19* 20-29"}, []int64{10}},
		{"Zeros do not show how many records they replaced", []string{"0-9 zeros 20-29"}, []int64{-1}},
		{"A replica that has a part of the loss supplies the count of that part", []string{"0-9 10-19! 20-29! 30-39", "0-9 10-19"}, []int64{10, -1}},
	} {
		p, err := repair.Build(t.Context(), plantest.Draw(t, r.replicas...).Open(t), repair.BuildOptions{})
		if err != nil {
			t.Fatal(err)
		}
		var got []int64
		for _, a := range p.Actions {
			for _, l := range a.Loses {
				got = append(got, *cmp.Or(l.Records, new(int64(-1))))
			}
		}
		if !slices.Equal(got, r.want) {
			t.Errorf("%s: the losses have %v records, want %v", r.name, got, r.want)
		}
	}
}

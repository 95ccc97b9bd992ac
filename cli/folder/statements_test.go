package folder

import (
	"testing"

	"kafsck/incident/model"
	"kafsck/replica"
	"kafsck/verdict/closing"
	"kafsck/verdict/keep"
)

func TestTheLastAnswerWins(t *testing.T) {
	d := fromBundles(t, elected)
	for _, c := range [][2]string{
		{"down 2", "[--down 2]"},
		{"running 2", "[--running 2]"},
		{"down 2", "[--down 2]"},
		{"keep-limit 1MiB", "[--down 2 --keep-limit 1MiB]"},
		{"keep-limit 2MiB", "[--down 2 --keep-limit 2MiB]"},
		{"keep-limit 1MiB", "[--down 2 --keep-limit 1MiB]"},
		{"topic x", "[--down 2 --keep-limit 1MiB]"},
	} {
		d.enter(c[0])
		d.wantText(d.enter().answers.Words(), c[1])
	}
}

func TestAnAnswerHoldsForItsEvidence(t *testing.T) {
	d := fromBundles(t, elected)
	d.enter("down 1", "down 2", "running 3", "no-outage true", "min-isr 2")
	d.collect(healed, "f/evidence-2") // only broker 1 has started
	d.wantText(d.enter().Stated.Words(), "[--down 2 --min-isr 2]")
	if r := d.enter(); !r.started || r.IsRecovered() {
		t.Errorf("started: %v, recovered: %v", r.started, r.IsRecovered())
	}
}

func TestAcceptedLossCoversOnlyWhatWasInDanger(t *testing.T) {
	d := fromCopies(t, elected)
	var old *model.Partition
	for p := range d.open(d.enter("accept-loss *")).Partitions(t.Context()) {
		if p.Name == partition {
			old = p
		}
	}
	d.collect(healed, "f/evidence-2")
	r := d.enter()
	piece := func(from, to int64) *closing.Gap { return gapOf(from, to, to-from) }
	for name, isWrong := range map[string]bool{
		"the records in danger":          !r.Accepts(0, old, piece(100, 200)),
		"records that every replica had": r.Accepts(0, old, piece(99, 200)),
		"later evidence":                 r.Accepts(1, old, piece(100, 200)),
		"the entire partition":           r.Accepts(0, old, nil),
		"a later deletion":               r.AcceptsDeletion(topic),
		"the same answer, given again":   !d.enter("accept-loss *").Accepts(0, old, piece(99, 200)),
	} {
		if isWrong {
			t.Error("wrong for", name)
		}
	}
}

func TestALaterAnswerSaysNothingAboutEarlierEvidence(t *testing.T) {
	d := fromBundles(t, elected)
	first := d.open(d.enter("running 2"))
	d.collect(healed, "f/evidence-2")
	d.enter("stopped true", "min-isr 2")
	d.wantText(d.enter().StatedOn(first).Words(), "[--min-isr 2 --running 2]")
}

func gapOf(from, to, records int64) *closing.Gap {
	return &closing.Gap{Piece: keep.Piece{Span: replica.Span{From: from, To: to}}, Records: records}
}

func TestAcceptedLossDoesNotCoverRecordsThatWereBack(t *testing.T) {
	d := fromCopies(t, elected)
	d.copy(healed, "in")
	r, err := Enter("f", d.command("accept-loss *", "running 1", "running 2"))
	d.must(err)
	var old *model.Partition
	for p := range d.open(r).Partitions(t.Context()) {
		if p.Name == partition {
			old = p
		}
	}
	r.Accepts(0, old, gapOf(150, 200, 10))
	d.must(r.RecordStatements(t.Context(), d.open(r)))
	r = d.enter()
	for name, isWrong := range map[string]bool{
		"the same records":     !r.Accepts(0, old, gapOf(150, 200, 10)),
		"some of them":         !r.Accepts(0, old, gapOf(160, 200, 5)),
		"more between them":    r.Accepts(0, old, gapOf(150, 200, 11)),
		"others before them":   r.Accepts(0, old, gapOf(100, 110, 10)),
		"the entire partition": r.Accepts(0, old, nil),
	} {
		if isWrong {
			t.Error("wrong for", name)
		}
	}
}

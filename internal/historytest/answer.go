package historytest

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
)

// Kafsck runs a command of the program under test. An exit code is no error.
type Kafsck func(args ...string) (Output, error)

// Command is a request to the resident program.
type Command struct {
	Dir  string // the working directory
	Args []string
}

// Output is what a command left.
type Output struct {
	Stdout, Stderr string
	Code           int
}

// Capture runs a command in this process. main is cli.Main.
func Capture(main func([]string, io.Reader, io.Writer, io.Writer) int, args []string) Output {
	var stdout, stderr strings.Builder
	code := main(args, strings.NewReader(""), &stdout, &stderr)
	return Output{stdout.String(), stderr.String(), code}
}

// Lines decodes the JSON lines of one type.
func Lines[T any](out Output, lineType string) ([]T, error) {
	var found []T
	for text := range strings.Lines(out.Stdout) {
		if !strings.HasPrefix(text, `{"type":"`+lineType+`"`) {
			continue
		}
		var line T
		if err := json.Unmarshal([]byte(text), &line); err != nil {
			return nil, fmt.Errorf("%w in %s", err, text)
		}
		found = append(found, line)
	}
	return found, nil
}

// The values of a loss's "committed".
const (
	yes     = "yes"
	no      = "no"
	unknown = "unknown"
)

// incomplete is the bit of the exit code that says that something could not be determined.
const incomplete = 2

type loss struct {
	Partition               string
	From, To                *int64
	Records                 int
	Epochs                  []int32
	Basis, Committed, Cause string
	AtRisk, EpochsCertain   bool
}

// covers reports whether the loss names a record. A range without an end names none.
func (l loss) covers(r Record) bool {
	if l.From == nil || l.To == nil {
		return false
	}
	// Without a copy, the files show offsets, and not always the epoch in which they were written. But only the epoch can
	// prove that offsets were never committed.
	isOfAnyEpoch := l.Basis == "trace" && (l.Committed != no || len(l.Epochs) == 0)
	ofEpoch := isOfAnyEpoch || slices.Contains(l.Epochs, r.Epoch)
	return ofEpoch && *l.From <= r.Offset && r.Offset < *l.To
}

type ruling struct {
	Partition string
	Judged    bool
}

type finding struct {
	Code, Severity, Partition, Summary string
	Broker                             any // its id, its name, or nil
	From, To                           int64
}

type count struct {
	UserRecords    int
	AtLeast, About bool
}

type totals struct{ Committed, Unproven count }

func (t totals) isLowerBound() bool { return t.Committed.AtLeast || t.Unproven.AtLeast }

// answer is the verdict on one shape of a history.
type answer struct {
	Class, Headline string
	Lost, AtRisk    totals
	KeepStopped     []int32
	OnlyHoldsStart  bool

	code     int
	losses   []loss
	findings []finding
	rulings  []ruling
	closings []closing
}

type closing struct{ Passed bool }

func ask(kafsck Kafsck, args []string) (*answer, error) {
	out, err := kafsck(append([]string{"verdict", "--json"}, args...)...)
	if err != nil {
		return nil, err
	}
	a, err := answerIn(out)
	if err == nil && (a == nil || out.Code > 3) {
		return nil, fmt.Errorf("exit code %d, want a verdict on %v: %s", out.Code, args, out.Stderr)
	}
	return a, err
}

// answersIn returns the verdicts among the outputs of some commands.
func answersIn(outputs []Output) (answers []*answer, err error) {
	for _, out := range outputs {
		a, err := answerIn(out)
		if err != nil {
			return nil, err
		}
		if a != nil {
			answers = append(answers, a)
		}
	}
	return answers, nil
}

// answerIn returns nil unless an output has one verdict.
func answerIn(out Output) (*answer, error) {
	verdicts, err := Lines[answer](out, "verdict")
	if err != nil || len(verdicts) != 1 {
		return nil, err
	}
	a := &verdicts[0]
	a.code = out.Code
	a.closings, err = Lines[closing](out, "closing")
	if err != nil {
		return nil, err
	}
	a.rulings, err = Lines[ruling](out, "ruling")
	if err != nil {
		return nil, err
	}
	a.findings, err = Lines[finding](out, "finding")
	if err != nil {
		return nil, err
	}
	a.losses, err = Lines[loss](out, "loss")
	return a, err
}

// assignTo takes all lines for those of one partition, whose folders had other names.
func (a *answer) assignTo(p *Partition) {
	for i := range a.losses {
		a.losses[i].Partition = p.Name
	}
	for i := range a.rulings {
		a.rulings[i].Partition = p.Name
	}
}

func (a *answer) lossesOf(p *Partition) []loss {
	return slices.DeleteFunc(slices.Clone(a.losses), func(l loss) bool { return l.Partition != p.Name })
}

// grade returns the strongest "committed" of the losses that name a record, or "" if none does.
func (a *answer) grade(p *Partition, r Record) string {
	for _, grade := range []string{yes, unknown, no} {
		if slices.ContainsFunc(a.losses, func(l loss) bool { return l.Partition == p.Name && l.Committed == grade && l.covers(r) }) {
			return grade
		}
	}
	return ""
}

// namesAsDamage reports whether a finding says that some replica lacks the offset of a record.
func (a *answer) namesAsDamage(p *Partition, r Record) bool {
	return slices.ContainsFunc(a.findings, func(f finding) bool {
		isDamage := f.Severity == "damage" || f.Severity == "loss"
		covers := f.From <= r.Offset && r.Offset < f.To
		return isDamage && f.Partition == p.Name && covers
	})
}

// namesAsLost reports whether the answer says that a record may be gone although it was committed.
func (a *answer) namesAsLost(p *Partition, r Record) bool {
	grade := a.grade(p, r)
	return grade == yes || grade == unknown || a.namesAsDamage(p, r)
}

// namesOffset reports whether a finding above a note concerns an offset, or a partition as a whole. The warning on the age
// of the history does not count.
func (a *answer) namesOffset(p *Partition, offset int64) bool {
	return slices.ContainsFunc(a.findings, func(f finding) bool {
		isFault := f.Severity != "note" && f.Code != "retention-empties-log"
		covers := f.To == 0 || (f.From <= offset && offset < f.To)
		return isFault && f.Partition == p.Name && covers
	})
}

// isAllClear reports whether the reader of a verdict takes the incident to be over. A warning does not keep it open.
func (a *answer) isAllClear() bool {
	if len(a.closings) > 0 && !a.closings[0].Passed {
		return false
	}
	return a.Class == "ok" || a.Class == "warning"
}

// allowsMore reports whether the answer says that records may be lost which it does not name.
func (a *answer) allowsMore(p *Partition) bool {
	// These report a loss, or the doubt about one, without a range or a total.
	isTruncation := func(f finding) bool {
		return f.Severity != "note" && (f.Code == "truncated-at-start" || f.Code == "prestart-file-stays")
	}
	isUncounted := a.Class == "every-leader-loses" || slices.ContainsFunc(a.findings, isTruncation)
	isLowerBound := a.Lost.isLowerBound() || a.AtRisk.isLowerBound()
	isUndetermined := (a.code&incomplete != 0 && !a.onlyHoldsStart()) || slices.Contains(a.rulings, ruling{p.Name, false})
	return isUndetermined || isLowerBound || isUncounted
}

// onlyHoldsStart reports whether the exit code comes from DO NOT START alone. That doubts a start, and allows for no loss so far.
func (a *answer) onlyHoldsStart() bool {
	findsNothing := a.Class == "no-leader" || a.OnlyHoldsStart
	return a.code == incomplete && len(a.KeepStopped) > 0 && findsNothing
}

// reports is true if some records are called lost, with that value of "committed".
func (a *answer) reports(grade string) bool {
	return slices.ContainsFunc(a.losses, func(l loss) bool { return l.Committed == grade && !l.AtRisk })
}

// onlyWarnsOfAge reports whether the only complaint is that retention would empty the log if its broker started today.
// That is true, because every history lies in the past.
func (a *answer) onlyWarnsOfAge() bool {
	var warnings []string
	for _, f := range a.findings {
		if f.Severity != "note" {
			warnings = append(warnings, f.Code)
		}
	}
	isMild := a.code == 1 && (a.Class == "warning" || a.Class == "no-leader")
	return isMild && slices.Equal(slices.Compact(warnings), []string{"retention-empties-log"})
}

func (a *answer) String() string {
	return fmt.Sprintf("exit code %d, %s", a.code, a.Headline)
}

// gradeOfCopy is grade for the losses that a copy has, which name records and not only offsets.
func (a *answer) gradeOfCopy(p *Partition, r Record) string {
	for _, l := range a.losses {
		if l.Partition == p.Name && l.Basis == "copy" && l.covers(r) {
			return l.Committed
		}
	}
	return ""
}

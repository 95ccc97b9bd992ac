package historytest

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// This file has the law that a count is of all partitions for which its sentence holds, and that an order is that of the events.

type lossRow struct {
	Partition, Committed, Acknowledged, Cause string
	AtRisk                                    bool
	Election                                  *struct{ Leader int }
}

func (l lossRow) counts() bool {
	return l.Committed != no || l.Acknowledged == "leader" || l.Acknowledged == "unstated"
}

// row has the fields of all lines that the law reads.
type row struct {
	lossRow
	Type, Event                                  string
	Leader                                       any
	Judged, TopicDeleted, Undetermined, Eligible any
	Losses                                       []lossRow
	SettledBy                                    string
	Processes                                    []string
	Broker                                       any
	TimeMs                                       int64
	Time                                         string
}

type partitionSet map[string]bool

// Rows are the JSON lines of the verdict and of kafsck history on the same inputs.
type Rows struct {
	byType map[string][]row
	totals struct {
		Lost, AtRisk, Repairable struct{ Partitions int }
	}
}

// AskRows gets the rows for inputs that have several brokers.
func AskRows(kafsck Kafsck, args ...string) (*Rows, error) {
	verdict, verdictErr := kafsck(append([]string{"verdict", "--json"}, args...)...)
	history, historyErr := kafsck(append([]string{"history", "--json"}, args...)...)
	r := &Rows{byType: map[string][]row{}}
	errs := []error{verdictErr, historyErr}
	read := func(out Output, types ...string) {
		for _, name := range types {
			rows, err := Lines[row](out, name)
			r.byType[name] = rows
			errs = append(errs, err)
		}
	}
	read(verdict, "ruling", "loss", "candidate", "crash", "undetermined", "divergence")
	read(history, "metadata-event", "unclean-election")
	totals, err := Lines[struct {
		Lost, AtRisk, Repairable struct{ Partitions int }
	}](verdict, "verdict")
	if len(totals) == 1 {
		r.totals = totals[0]
	}
	return r, errors.Join(append(errs, err)...)
}

func (r *Rows) where(lineType string, holds func(row) bool) partitionSet {
	set := partitionSet{}
	for _, x := range r.byType[lineType] {
		if holds(x) {
			set[x.Partition] = true
		}
	}
	return set
}

func anyRow(row) bool { return true }

func loses(x row) bool { return slices.ContainsFunc(x.Losses, lossRow.counts) }

func (s partitionSet) without(other partitionSet) partitionSet {
	rest := maps.Clone(s)
	maps.DeleteFunc(rest, func(name string, _ bool) bool { return other[name] })
	return rest
}

// inDoubt returns the partitions for which the rows leave open what is lost.
func (r *Rows) inDoubt() partitionSet {
	set := r.where("undetermined", anyRow)
	maps.Copy(set, r.where("crash", func(x row) bool { return x.Undetermined == true }))
	maps.Copy(set, r.where("ruling", func(x row) bool { return x.Judged == false }))
	// Only a replica that is not among the inputs can be elected cleanly.
	awaitsOther := r.where("candidate", anyRow).without(r.where("candidate", func(x row) bool { return x.Eligible == true || loses(x) }))
	maps.Copy(set, awaitsOther.without(r.where("ruling", func(x row) bool { return fmt.Sprint(x.Eligible) == "[]" })))
	return set
}

// bounds is the range in which a count has to lie. For most sentences, the rows give the exact number.
type bounds struct{ least, most int }

func exactly(set partitionSet) bounds { return bounds{len(set), len(set)} }

// counts returns the sentences, each with its count as the last group, and what the rows say of them. Earlier groups are brokers.
func (r *Rows) counts() map[string]func(broker string) bounds {
	missing := r.where("loss", func(x row) bool { return x.counts() })
	gone := r.where("loss", func(x row) bool { return x.counts() && !x.AtRisk })
	atRisk := r.where("loss", func(x row) bool { return x.counts() && x.AtRisk })
	lost, risk := exactly(gone), exactly(atRisk)
	// A row does not say that a repair restores its records, or that they await the cleaner's swap.
	if r.totals.Repairable.Partitions > 0 || r.totals.AtRisk.Partitions > len(atRisk) {
		lost = bounds{r.totals.Lost.Partitions, min(r.totals.Lost.Partitions, len(gone))}
		risk = bounds{r.totals.AtRisk.Partitions, min(r.totals.AtRisk.Partitions, len(missing))}
	}
	mayLose := r.where("candidate", loses)
	allLose := mayLose.without(r.where("candidate", func(x row) bool { return !loses(x) }))
	leaderless := r.where("ruling", func(x row) bool { return x.Leader == nil && x.TopicDeleted == false })
	maps.Copy(mayLose, atRisk.without(atRisk.without(leaderless)))
	unproved := gone.without(r.where("loss", func(x row) bool { return x.Committed != unknown && x.counts() && !x.AtRisk }))
	differing := r.where("divergence", anyRow)
	crashed := r.where("crash", anyRow)
	open := r.where("crash", func(x row) bool { return x.Undetermined == true })
	is := func(b bounds) func(string) bounds { return func(string) bounds { return b } }
	const n = `([\d,]+)`
	return map[string]func(string) bounds{
		`LOST\??:? [^.:;]*?records?(?: \([^)]*\))?(?:, which may have been committed| that may have been committed)?,? in ` + n + ` partitions?[ .;]`: is(lost),
		`AT RISK:? [^.:;]*? in ` + n + ` partitions?: not gone`:               is(risk),
		`in ` + n + ` of them the loss is not proved`:                         is(bounds{len(unproved), len(gone) - 1}),
		`NO LEADER:? ` + n + ` partitions? ha\w+ no (?:known )?leader`:        is(exactly(leaderless)),
		`in ` + n + ` of them, electing the wrong replica`:                    is(exactly(mayLose)),
		n + ` partitions? ha\w+ no (?:known )?leader; electing the wrong`:     is(exactly(mayLose)),
		`in ` + n + ` of them, electing any of these replicas`:                is(exactly(allLose)),
		n + ` partitions? ha\w+ no (?:known )?leader; electing any of these`:  is(exactly(allLose)),
		`whether (?:anything|more) is lost in ` + n + ` partitions?(?::| of)`: is(exactly(r.inDoubt())),
		`A crash concerns ` + n + ` partitions?`:                              is(exactly(open)),
		`In ` + n + ` (?:other )?partitions? of [^.]*?, the crash can have lost only`: is(exactly(
			r.where("crash", func(x row) bool { return x.SettledBy == "min-isr" }).without(open))),
		`No in-sync replica of ` + n + ` partitions? stayed up`: is(r.ofOneCrash(crashed)),
		n + ` partitions? ha\w+ replicas that differ`:           is(bounds{1, len(differing)}),
		`Broker (\d+) was elected uncleanly in ` + n + ` partitions?`: func(broker string) bounds {
			elected := r.where("unclean-election", func(x row) bool { return fmt.Sprint(x.Leader) == broker })
			return bounds{1, max(len(elected), len(missing))}
		},
		`Broker (\d+) was elected uncleanly in [^.]*, and ` + n + ` of them lost records`: func(broker string) bounds {
			return bounds{1, len(r.where("loss", func(x row) bool { return x.counts() && x.Election != nil && fmt.Sprint(x.Election.Leader) == broker }))}
		},
	}
}

// ofOneCrash bounds the partitions of one of the crashes. If all share a process, there is only one.
func (r *Rows) ofOneCrash(all partitionSet) bounds {
	for _, x := range r.byType["crash"] {
		for _, process := range x.Processes {
			if !slices.ContainsFunc(r.byType["crash"], func(other row) bool { return !slices.Contains(other.Processes, process) }) {
				return exactly(all)
			}
		}
	}
	return bounds{1, len(r.byType["crash"])}
}

var (
	inTurn    = regexp.MustCompile(`(?i)brokers ([\d, and]+?) (?:(?:may have )?crashed|went down) one after the other, from (\S+) (\S+)Z`)
	brokerIDs = regexp.MustCompile(`\d+`)
)

// FalseSentences returns the counts and orders of a text that the rows contradict, and how many it has checked.
func (r *Rows) FalseSentences(text string) (wrong []string, checked int) {
	text = strings.Join(strings.Fields(text), " ") + " "
	for pattern, want := range r.counts() {
		for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
			checked++
			told, _ := strconv.Atoi(strings.ReplaceAll(m[len(m)-1], ",", "")) // the pattern matches only digits
			if b := want(m[1]); told < b.least || told > b.most {
				wrong = append(wrong, fmt.Sprintf("%q, but the rows have %d to %d", m[0], b.least, b.most))
			}
		}
	}
	for _, m := range inTurn.FindAllStringSubmatch(text, -1) {
		if len(r.byType["metadata-event"]) == 0 {
			break
		}
		checked++
		if !r.wentDownInTurn(brokerIDs.FindAllString(m[1], -1), m[2]+"T"+m[3]) {
			wrong = append(wrong, fmt.Sprintf("%q, but the metadata have another order", m[0]))
		}
	}
	slices.Sort(wrong)
	return wrong, checked
}

// wentDownInTurn reports whether the first of some brokers went down at a second, and each of the others after the one before it.
func (r *Rows) wentDownInTurn(brokers []string, second string) bool {
	var lastMs int64
	for i, broker := range brokers {
		at := slices.IndexFunc(r.byType["metadata-event"], func(x row) bool {
			isDown := x.Event == "broker-fenced" || x.Event == "broker-unregistered"
			isInTurn := x.TimeMs > lastMs && (i > 0 || strings.HasPrefix(x.Time, second))
			return isDown && isInTurn && fmt.Sprint(x.Broker) == broker
		})
		if at < 0 {
			return false
		}
		lastMs = r.byType["metadata-event"][at].TimeMs
	}
	return true
}

// CheckSentences applies the law to the verdict on the complete history.
func (h *History) CheckSentences(result *Result) error {
	args, err := h.arrange(Complete, filepath.Join(h.Scratch, "sentences"))
	if err != nil {
		return err
	}
	rows, err := AskRows(h.Kafsck, args...)
	if err != nil {
		return err
	}
	out, err := h.Kafsck(append([]string{"verdict"}, args...)...)
	wrong, _ := rows.FalseSentences(out.Stdout)
	for _, sentence := range wrong {
		result.Violate("false-sentence", "%s", sentence)
	}
	return err
}

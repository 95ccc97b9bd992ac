package recordlist

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"kafsck/internal/lazy"
	"kafsck/internal/lists"
	"kafsck/internal/parse"
	"kafsck/internal/visible"
	"kafsck/records/query"
	"kafsck/tui/ui"
)

// comparison matches the beginning of "name == value". Its groups are the name, which may go on into a field, and the operator.
var comparison = lazy.Regexp(`(?:^|\s+|&&)(?:&&)?\s*([A-Za-z]\w*(?:\.\w+|\[[^\]]*\])*)\s*(==|!=|<=|>=|=|<|>)`)

// leadingName matches a name that an operator may follow, at the beginning of a condition.
var leadingName = lazy.Regexp(`^[!( ]*([A-Za-z]\w*)\W+\S`)

var columnNames = []string{"partition", "offset", "epoch", "time", "key", "brokers", "transaction", "size", "value"}

func isColumn(name string) bool { return slices.Contains(columnNames, strings.ToLower(name)) }

// isField reports whether a condition can use a name.
func isField(name string) bool {
	_, err := query.Compile(name+" == nil", recordKinds)
	problem, isProblem := errors.AsType[*query.Error](err)
	return !isProblem || problem.Names == nil
}

// filterQuery reads what is typed after "/". Comparisons of columns or fields become a condition of --where, so that they work as
// in the other lists and have a command. Anything else is a [TextQuery]. nearMs is the time of the selected record, or negative.
func filterQuery(text string, nearMs int64) (Query, error) {
	starts := comparisonsIn(text)
	isComparison := len(starts) > 0 && starts[0][0] == 0
	var q Query
	err := errNoComparison
	if isComparison {
		q, err = joinComparisons(text, starts, nearMs)
	}
	if name := leadingName().FindStringSubmatch(text); err != nil && name != nil && isField(name[1]) {
		if whole, problem := WhereQuery(text); problem == nil {
			q, err = whole, nil
		}
	}
	if err == errNoComparison {
		return TextQuery(text)
	}
	q.isOfColumns = true
	return q, err
}

var errNoComparison = errors.New("this is a text")

func joinComparisons(text string, starts [][]int, nearMs int64) (Query, error) {
	var conditions []string
	for i, m := range starts {
		end := len(text)
		if i+1 < len(starts) {
			end = starts[i+1][0]
		}
		name := text[m[2]:m[3]]
		if isColumn(name) {
			name = strings.ToLower(name)
		}
		operator := text[m[4]:m[5]]
		condition, err := conditionOn(name, operator, strings.TrimSpace(text[m[1]:end]), nearMs)
		switch {
		case err != nil && operator == "=": // as in size=large, which a value may well contain
			return Query{}, errNoComparison
		case err != nil:
			return Query{}, fmt.Errorf("%s: %w", name, err)
		}
		conditions = append(conditions, condition)
	}
	return WhereQuery(strings.Join(conditions, " && "))
}

var quotedText = lazy.Regexp(`"(\\.|[^"\\])*"|'[^']*'`)

// comparisonsIn finds the comparisons outside of quotes. A field needs "==", because values often have a text such as type=order.
func comparisonsIn(text string) [][]int {
	masked := quotedText().ReplaceAllStringFunc(text, func(quoted string) string { return strings.Repeat("_", len(quoted)) })
	return lists.Filter(comparison().FindAllStringSubmatchIndex(masked, -1), func(m []int) bool {
		name := text[m[2]:m[3]]
		return isColumn(name) || (text[m[4]:m[5]] != "=" && isField(name))
	})
}

func conditionOn(column, operator, value string, nearMs int64) (string, error) {
	if operator == "=" {
		operator = "=="
	}
	plain := unquoted(value)
	switch {
	case value == "":
		return "", errors.New("type a value after " + operator)
	case strings.Contains(quotedText().ReplaceAllString(value, ""), "||"):
		return "", errors.New("to use ||, start the filter with =")
	}
	switch column {
	case "offset", "epoch":
		n, err := parse.Number(plain)
		return fmt.Sprint(column, " ", operator, " ", n), err
	case "brokers":
		n, err := parse.Number(plain)
		if err != nil {
			return "", errors.New("give the id of one broker")
		}
		return fmt.Sprint("broker ", operator, " ", n), nil
	case "size":
		n, err := parse.Size(plain)
		return fmt.Sprint("recordBytes ", operator, " ", int64(n)), err
	case "time":
		return timeCondition(operator, plain, nearMs)
	case "transaction":
		return transactionCondition(operator, strings.ToLower(plain))
	case "partition":
		return "partition " + operator + " " + visible.Quote(plain), nil
	}
	asTyped := column + " " + operator + " " + value
	if _, err := WhereQuery(asTyped); err == nil && !isColumn(column) {
		return asTyped, nil
	}
	return column + " " + operator + " " + literalOf(value), nil
}

func unquoted(value string) string {
	if value != "" && quotedText().FindString(value) == value {
		return value[1 : len(value)-1]
	}
	return value
}

// literalOf returns a key or a value, typed as its cell shows it, in the language of --where.
func literalOf(value string) string {
	_, isHex := visible.ParseHex(value)
	switch {
	case value == "null":
		return "nil"
	case isHex || unquoted(value) != value:
		return value
	}
	return visible.Quote(value)
}

// timeCondition takes a time for all the milliseconds that it covers, so that 08:33 equals 08:33:59.
func timeCondition(operator, value string, nearMs int64) (string, error) {
	period, err := parse.Time(value)
	if nearMs > 0 {
		period, err = parse.TimeNear(value, time.UnixMilli(nearMs))
	}
	compare := func(operator string, ms int64) string { return "time " + operator + " " + visible.Quote(ui.Clock(ms)) }
	switch operator {
	case "==":
		return compare(">=", period.First) + " && " + compare("<=", period.Last), err
	case "!=":
		return "(" + compare("<", period.First) + " || " + compare(">", period.Last) + ")", err
	case "<", ">=":
		return compare(operator, period.First), err
	}
	return compare(operator, period.Last), err
}

// transactionCondition follows the column, in which a marker is "marker" whatever outcome it gives.
func transactionCondition(operator, value string) (string, error) {
	var condition string
	switch value {
	case "marker":
		condition = "controlType != nil"
	case "committed", "aborted", "open", "hanging", "unknown", "none":
		condition = "transactionState == " + visible.Quote(value) + " && controlType == nil"
	default:
		return "", errors.New("expected committed, aborted, open, hanging, unknown, marker or none")
	}
	switch operator {
	case "==":
		return condition, nil
	case "!=":
		return "!(" + condition + ")", nil
	}
	return "", errors.New("use == or !=")
}

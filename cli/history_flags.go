package cli

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"kafsck/internal/parse"
)

// timeFlag is --from and --to.
type timeFlag string

func (f *timeFlag) String() string { return "" }
func (f *timeFlag) Type() string   { return "TIME" }

func (f *timeFlag) Set(s string) error {
	*f = timeFlag(s)
	_, err := parse.TimeNear(s, time.Now())
	return err
}

// near returns the time, or zero if the flag was not given.
func (f timeFlag) near(t time.Time) parse.Span {
	span, _ := parse.TimeNear(string(f), t) // Set has checked it
	return span
}

// skewFlag is --skew ID=DURATION, repeatable.
type skewFlag map[int32]time.Duration

func (f *skewFlag) Type() string { return "ID=DURATION" }

func (f *skewFlag) String() string {
	var words []string
	for _, id := range slices.Sorted(maps.Keys(*f)) {
		words = append(words, fmt.Sprintf("%d=%s", id, (*f)[id]))
	}
	return strings.Join(words, ",")
}

func (f *skewFlag) Set(s string) error { return eachItem(s, f.add) }

func (f *skewFlag) add(s string) error {
	id, by, ok := strings.Cut(s, "=")
	n, err := strconv.ParseInt(id, 10, 32)
	d, err2 := parse.Duration(by)
	if !ok || err != nil || err2 != nil || n < 0 {
		return fmt.Errorf("want ID=DURATION, such as 2=-1.5s if broker 2's clock was 1.5 seconds slow")
	}
	if *f == nil {
		*f = skewFlag{}
	}
	(*f)[int32(n)] = d
	return nil
}

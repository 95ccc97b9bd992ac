package cli

import (
	"errors"
	"fmt"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"kafsck/internal/parse"
	"kafsck/logdir"
)

// globFlag is a repeatable list of shell patterns.
type globFlag []string

func (f *globFlag) String() string { return strings.Join(*f, ",") }
func (f *globFlag) Type() string   { return "GLOB" }

func (f *globFlag) Set(s string) error {
	if _, err := path.Match(s, ""); err != nil {
		return fmt.Errorf("not a pattern: %w", err)
	}
	*f = append(*f, s)
	return nil
}

// matcher reports whether one pattern matches something.
type matcher func(pattern string) bool

func named(name string) matcher {
	return func(pattern string) bool {
		// A name may hold a slash only by damage; then it matches nothing but itself.
		ok, _ := path.Match(pattern, name)
		return ok || pattern == name
	}
}

// numbered matches a partition by number, by range of numbers, or by name.
func numbered(topic string, partition int32) matcher {
	return func(pattern string) bool {
		if number := fmt.Sprint(partition); named(number)(pattern) || named(topic+"-"+number)(pattern) {
			return true
		}
		if strings.ContainsFunc(pattern, func(r rune) bool { return r == ',' || unicode.IsLetter(r) }) {
			return false
		}
		span, err := parse.Numbers(pattern, "partition", math.MaxInt32)
		return err == nil && span.First <= int64(partition) && int64(partition) <= span.Last
	}
}

// accepts tries each value whole before it splits it, since a group's name may hold a comma.
func (f globFlag) accepts(m matcher) bool {
	return len(f) == 0 || slices.ContainsFunc(f, func(value string) bool {
		return m(value) || strings.ContainsAny(value, ", ") && slices.ContainsFunc(parse.List(value), m)
	})
}

func (f globFlag) match(name string) bool { return f.accepts(named(name)) }

// unmatched returns an error for each pattern of a flag that matches none of the candidates.
func (f globFlag) unmatched(flag string, candidates []matcher) (errs []logdir.PathError) {
	matches := func(pattern string) bool {
		return slices.ContainsFunc(candidates, func(m matcher) bool { return m(pattern) })
	}
	for _, value := range f {
		if matches(value) {
			continue
		}
		for _, pattern := range slices.DeleteFunc(parse.List(value), matches) {
			errs = append(errs, logdir.PathError{Path: flag + " " + pattern, Err: errors.New("matches nothing among the inputs; check the spelling and the letter case")})
		}
	}
	return errs
}

func (o *inputOptions) selects(topic string, partition int32) bool {
	return o.topics.match(topic) && o.partitions.accepts(numbered(topic, partition))
}

// isPartitionName reports whether name has the form TOPIC-NUMBER.
func isPartitionName(name string) bool {
	dash := strings.LastIndexByte(name, '-')
	_, err := strconv.ParseInt(name[dash+1:], 10, 32)
	return dash > 0 && err == nil
}

// partitionID names a partition.
type partitionID struct {
	topic  string
	number int32
}

// unmatched names the values of --topic and --partition that select neither a directory of c nor
// one of the other partitions that a verb knows of.
func (o *inputOptions) unmatched(c *logdir.Case, others ...partitionID) []logdir.PathError {
	if len(o.topics)+len(o.partitions) == 0 {
		return nil
	}
	for _, p := range allPartitions(c) {
		others = append(others, partitionID{p.Topic, p.Partition})
	}
	var topics, partitions []matcher
	for _, p := range others {
		if o.topics.match(p.topic) {
			topics, partitions = append(topics, named(p.topic)), append(partitions, numbered(p.topic, p.number))
		}
	}
	return append(o.topics.unmatched("--topic", topics), o.partitions.unmatched("--partition", partitions)...)
}

// notUsed reports inputs or filters that a verb found no use for after the case was opened.
func (s *session) notUsed(errs []logdir.PathError) {
	if len(errs) > 0 {
		s.c.Errors = append(s.c.Errors, errs...)
		s.scope.Errors += len(errs)
		s.app.fail(exitIncomplete)
	}
}

package input

import (
	"errors"
	"fmt"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"kafsck/cli/place"
	"kafsck/incident"
	"kafsck/incident/check"
	"kafsck/internal/parse"
	"kafsck/logdir"
)

// Patterns is a repeatable list of shell patterns.
type Patterns []string

func (f *Patterns) String() string { return strings.Join(*f, ",") }
func (f *Patterns) Type() string   { return "GLOB" }

func (f *Patterns) Set(s string) error {
	if _, err := path.Match(s, ""); err != nil {
		return fmt.Errorf("not a pattern: %w", err)
	}
	*f = append(*f, s)
	return nil
}

// Matcher reports whether one pattern matches something.
type Matcher func(pattern string) bool

// MatchName matches a name against shell patterns.
func MatchName(name string) Matcher {
	return func(pattern string) bool {
		// Only a damaged name can contain a slash. Such a name matches only a pattern that equals
		// it.
		ok, _ := path.Match(pattern, name)
		return ok || pattern == name
	}
}

// matchPartition matches a partition by number, by range of numbers, or by name.
func matchPartition(topic string, partition int32) Matcher {
	return func(pattern string) bool {
		if namesOtherTopic(pattern, topic) {
			return false
		}
		if number := fmt.Sprint(partition); MatchName(number)(pattern) || MatchName(topic+"-"+number)(pattern) {
			return true
		}
		if partition < 0 {
			return MatchName(topic)(pattern)
		}
		if strings.ContainsFunc(pattern, func(r rune) bool { return r == ',' || unicode.IsLetter(r) }) {
			return false
		}
		span, err := parse.Numbers(pattern, "partition", math.MaxInt32)
		return err == nil && span.First <= int64(partition) && int64(partition) <= span.Last
	}
}

// namesOtherTopic reports whether a pattern begins with a letter, and leaves the topic's name before any wildcard. That
// decides most partitions of a large cluster without formatting their names.
func namesOtherTopic(pattern, topic string) bool {
	for i := range min(len(pattern), len(topic)) {
		switch c := pattern[i]; c {
		case '*', '?', '[', '\\':
			return false
		case topic[i]:
		default:
			return pattern[0] < utf8.RuneSelf && unicode.IsLetter(rune(pattern[0]))
		}
	}
	return false
}

// accepts reports whether any pattern matches; an empty list accepts everything. Each value is
// tried as it is before it is split into a list, because a group's name may contain a comma.
func (f Patterns) accepts(m Matcher) bool {
	return len(f) == 0 || slices.ContainsFunc(f, func(value string) bool {
		return m(value) || strings.ContainsAny(value, ", ") && slices.ContainsFunc(parse.List(value), m)
	})
}

func (f Patterns) Match(name string) bool { return f.accepts(MatchName(name)) }

// Naming returns those values of --partition that name a topic before the partition's number.
func (f Patterns) Naming(topic string) (patterns []string) {
	for _, value := range f {
		for _, pattern := range parse.List(value) {
			if dash := strings.LastIndexByte(pattern, '-'); dash > 0 && MatchName(topic)(pattern[:dash]) {
				patterns = append(patterns, pattern)
			}
		}
	}
	return patterns
}

// Unmatched returns an error for each pattern of a flag that matches none of the candidates. It suggests a similar one
// of the names.
func (f Patterns) Unmatched(flag string, candidates []Matcher, names ...string) (errs []logdir.PathError) {
	matches := func(pattern string) bool {
		return slices.ContainsFunc(candidates, func(m Matcher) bool { return m(pattern) })
	}
	for _, value := range f {
		if matches(value) {
			continue
		}
		for _, pattern := range slices.DeleteFunc(parse.List(value), matches) {
			hint := "check the spelling and the letter case"
			similar := func(name string) bool {
				return strings.Contains(name, pattern) || check.Edits(name, pattern) <= len(pattern)/3
			}
			if i := slices.IndexFunc(names, similar); i >= 0 {
				hint = "did you mean " + names[i] + "?"
			}
			errs = append(errs, logdir.PathError{Path: flag + " " + pattern, Err: errors.New("matches nothing among the inputs; " + hint)})
		}
	}
	return errs
}

// Selects reports whether a partition passes --topic and --partition.
func (o *Options) Selects(topic string, partition int32) bool {
	if o.named != nil && !o.named[PartitionID{topic, partition}] {
		return false
	}
	return o.Topics.Match(topic) && o.Partitions.accepts(matchPartition(topic, partition))
}

// IsPartitionName reports whether name has the form TOPIC-NUMBER.
func IsPartitionName(name string) bool {
	dash := strings.LastIndexByte(name, '-')
	_, err := strconv.ParseInt(name[dash+1:], 10, 32)
	return dash > 0 && err == nil
}

// PartitionID names a partition.
type PartitionID struct {
	Topic  string
	Number int32
}

// Unmatched returns an error for each value of --topic and --partition that matches no directory of c and no entry of
// others. others lists additional partitions that the verb knows of.
func (o *Options) Unmatched(c *logdir.Case, others ...PartitionID) []logdir.PathError {
	if len(o.Topics)+len(o.Partitions) == 0 {
		return nil
	}
	for _, p := range AllPartitions(c) {
		if id := (PartitionID{p.Topic, p.Partition}); o.parts == nil || o.named[id] {
			others = append(others, id)
		}
	}
	var topics, partitions []Matcher
	var names []string
	for _, p := range others {
		names = append(names, p.Topic)
		if o.Topics.Match(p.Topic) {
			topics, partitions = append(topics, MatchName(p.Topic)), append(partitions, matchPartition(p.Topic, p.Number))
		}
	}
	return append(o.Topics.Unmatched("--topic", topics, names...), o.Partitions.Unmatched("--partition", partitions)...)
}

// Options selects brokers and partitions among the inputs.
type Options struct {
	Brokers    BrokerFlag
	Topics     Patterns
	Partitions Patterns
	Manifest   string
	// ListsAll makes a discovery list the files of the other partitions too.
	ListsAll bool
	// NeedsNoDirectory lets the filters select partitions that only the cluster metadata have.
	NeedsNoDirectory bool
	// ReadsEnds makes it add the indexes of named segments.
	ReadsEnds bool

	parts        []place.Place        // see SelectParts
	withEvidence bool                 // see DiscoverWithMetadata
	named        map[PartitionID]bool // unless nil, no other partition is selected
}

// BrokerFlag is --broker ID=PATH, repeatable.
type BrokerFlag []logdir.BrokerID

func (f *BrokerFlag) String() string { return "" }

func (f *BrokerFlag) Type() string { return "ID=PATH" }

func (f *BrokerFlag) Set(s string) error {
	id, p, ok := strings.Cut(s, "=")
	n, err := strconv.ParseInt(id, 10, 32)
	if !ok || err != nil || n < 0 || p == "" {
		return fmt.Errorf("want ID=PATH, such as 1=copies/host-a. Only dump, grep, stats and export select a broker by its id; here, give that broker's directories as the PATH")
	}
	*f = append(*f, logdir.BrokerID{Path: p, ID: int32(n)})
	return nil
}

// MetadataPartitions lists the partitions that the cluster metadata know.
func MetadataPartitions(inc *incident.Incident) (list []PartitionID) {
	for _, cl := range inc.Clusters {
		if cl.State == nil {
			continue
		}
		for id := range cl.State.Partitions {
			if t := cl.State.Topics[id.Topic]; t != nil {
				list = append(list, PartitionID{t.Name, id.Partition})
			}
		}
	}
	return list
}

// OnDeadDisks returns the partitions that a run reports although they have no directory.
func OnDeadDisks(inc *incident.Incident) (list []PartitionID) {
	for _, r := range inc.Refs() {
		if len(r.Brokers) == 0 {
			list = append(list, PartitionID{r.Topic, r.Number})
		}
	}
	return list
}

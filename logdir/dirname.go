package logdir

import (
	"errors"
	"fmt"
	"strings"

	"kafsck/format/checkpoint"
	"kafsck/internal/lazy"
)

const (
	indexCacheDir = "remote-log-index-cache"

	// maxDirName is where LocalLog.logDirNameWithSuffixCappedLength cuts the topic.
	maxDirName = 255
)

// DirName is a parsed name of a partition directory.
type DirName struct {
	Topic     string
	Partition int32 // ≥ 0
	State     DirState
	TopicCut  bool // the name is as long as a name may be: Topic may be only a beginning
}

// suffixed is the form of a name that ends in a state. \v makes the class equal to Java's \S.
var suffixed = lazy.Regexp(`^[^\s\v]+-[^\s\v]+\.[^\s\v]+-(delete|future|stray)$`)

// ParseDirName parses the name of a partition directory as LocalLog.parseTopicPartitionName does: a
// broker refuses to start with a directory for which this gives an error. The characters of the
// topic are not checked, nor is the random part of a suffixed name.
//
//	orders-3                                             orders, 3, live
//	a.b-c-0.9f2c4d1e8a7b4c60b1d2e3f405162738-future      a.b-c, 0, future
//	x-delete-0                                           x-delete, 0, live
//	foo-future                                           error: the ending, but not the form
func ParseDirName(name string) (DirName, error) {
	var d DirName
	rest := name
	for _, state := range []DirState{Delete, Future, Stray} {
		suffix := "-" + state.String()
		if !strings.HasSuffix(name, suffix) {
			continue
		}
		if !suffixed().MatchString(name) {
			return DirName{}, fmt.Errorf("ends in %q but is not TOPIC-PARTITION.ID%[1]s", suffix)
		}
		d.State = state
		d.TopicCut = len(name) == maxDirName && state != Future
		rest = name[:strings.LastIndexByte(name, '.')]
		break
	}
	// If the random part has a "-" before the last dot, Kafka finds no separator here and rejects the name.
	i := strings.LastIndexByte(rest, '-')
	if i < 0 {
		return DirName{}, errors.New("no \"-\" between topic and partition")
	}
	topic, number := rest[:i], rest[i+1:]
	if topic == "" {
		return DirName{}, errors.New("no topic before the last \"-\"")
	}
	if number == "" {
		return DirName{}, errors.New("no partition number after the last \"-\"")
	}
	p, ok := checkpoint.ParseInt(number)
	if !ok {
		return DirName{}, fmt.Errorf("partition %q is not a number", number)
	}
	d.Topic, d.Partition = topic, p
	return d, nil
}

// Package request holds what a command asks for: its command line, merged with the answers in the folder of an incident.
// The verbs read it, and print further commands from it. Nothing here knows how a command line is parsed.
package request

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"kafsck/broker"
	"kafsck/cli/folder"
	"kafsck/cli/input"
	"kafsck/cli/shard"
	"kafsck/cli/statement"
	"kafsck/format/archive"
	"kafsck/internal/parse"
)

// Request is one command, without the flags that only its own verb has.
type Request struct {
	// Verb names the command, such as "repair plan". It is "" for kafsck PATH.
	Verb string
	// Verbs says which statements this verb takes, and those of the commands that it prints.
	Verbs Verbs
	// Usage is the form of the command, for hints.
	Usage string
	// Paths are the inputs. After Open, the newest evidence stands in place of an incident's folder.
	Paths []string
	// SegmentsOf are the real paths of the partition directories that have replaced their files among the Paths.
	SegmentsOf []string
	// NamedFiles are the files among the typed PATHs that their directories have replaced.
	NamedFiles []string
	properties listedDirs
	// Folder is the folder of the incident, or nil. Open sets it.
	Folder *folder.Run

	Purpose
	// IsView is set by loss, diff and epochs, which answer only for the selected partitions. The other verbs judge entire nodes.
	IsView bool
	// ReadsAllLogLines is set by groups, whose --topic and --partition do not select the lines of server logs.
	ReadsAllLogLines bool
	// Keep is the folder that --keep names.
	Keep      string
	Close     bool
	Full      bool
	Shard     shard.Spec
	Resources Resources

	// Stated are the statements that State has taken. The fields below hold their values.
	Stated statement.List

	Input   input.Options
	Leaders Leaders
	Remote  input.RemoteListFlag
	// Kafka is the zero value unless a release is named.
	Kafka                         broker.Version
	Bootstrap, CommandConfig      string
	Quick                         bool
	Known, Saved, Applied, Before input.FileList
	AcceptLoss                    input.Patterns

	side sideInputs
	// logDirs are the PATHs with the log directory in place of each partition. Discover sets it if those act as a filter.
	logDirs []string
	// repeated are the statements that a further command on the same PATHs needs, because no folder has them.
	repeated statement.List
	// hasResolvedLeaders keeps an export from the browser, which selects fewer partitions, from restating the leaders.
	hasResolvedLeaders bool
}

// Resources are the flags that say what a run may use. A zero value means the default.
type Resources struct {
	TmpDir string
	Memory string
	Jobs   int
}

// Words returns the flags that differ from their defaults.
func (r Resources) Words() (words []string) {
	if r.TmpDir != "" {
		words = append(words, "--tmp-dir", r.TmpDir)
	}
	if r.Memory != "" {
		words = append(words, "--memory", r.Memory)
	}
	if r.Jobs != 0 {
		words = append(words, "--jobs", strconv.Itoa(r.Jobs))
	}
	return words
}

// For returns the request of another verb, without any flag.
func (r *Request) For(verb string, paths ...string) *Request {
	return &Request{Verb: verb, Verbs: r.Verbs, Paths: paths}
}

// Name returns the command as it is typed, such as "kafsck repair plan".
func (r *Request) Name() string { return strings.TrimSpace("kafsck " + r.Verb) }

// Takes reports whether the verb has a flag.
func (r *Request) Takes(flag statement.Flag) bool { return r.Verbs[r.Verb][flag] }

// State adds a statement, whether it was typed, stored in a folder, or found among the inputs.
func (r *Request) State(flag statement.Flag, value string) error {
	if err := r.set(flag, value); err != nil {
		return fmt.Errorf("invalid argument %q for \"--%s\" flag: %w", value, flag, err)
	}
	s := statement.Statement{Flag: flag, Value: value}
	if !canRepeat(s) {
		return nil
	}
	r.Stated = append(r.Stated, s)
	if r.Folder == nil {
		r.repeated = append(r.repeated, s)
	}
	return nil
}

// set puts a value into its field. A statement whose row has an Option needs none.
func (r *Request) set(flag statement.Flag, value string) (err error) {
	switch flag {
	case statement.Broker:
		err = r.Input.Brokers.Set(value)
	case statement.Topic:
		err = r.Input.Topics.Set(value)
	case statement.Partition:
		err = r.Input.Partitions.Set(value)
	case statement.Manifest:
		r.Input.Manifest = value
	case statement.Leader:
		err = r.Leaders.Set(value)
	case statement.RemoteSegments:
		err = r.Remote.Set(value)
	case statement.Kafka:
		r.Kafka, err = broker.ParseVersion(value)
	case statement.Bootstrap:
		r.Bootstrap = value
	case statement.CommandConfig:
		r.CommandConfig = value
	case statement.Quick:
		r.Quick, err = strconv.ParseBool(value)
	case statement.Known:
		err = r.Known.Set(value)
	case statement.Saved:
		err = r.Saved.Set(value)
	case statement.Applied:
		err = r.Applied.Set(value)
	case statement.Before:
		err = r.Before.Set(value)
	case statement.AcceptLoss:
		err = r.AcceptLoss.Set(value)
	case statement.Disputed:
		if _, answer, _ := strings.Cut(value, "="); answer != "deleted" && answer != "lost" {
			err = errors.New("want PARTITION=deleted or PARTITION=lost")
		}
	case statement.KeepLimit:
		_, err = parse.Size(value) // the folder reads it from the statements
	default:
		err = r.side.set(flag, value)
	}
	return err
}

// canRepeat reports whether a statement means something to a later command. That cannot read a pipe again.
func canRepeat(s statement.Statement) bool {
	switch s.Flag {
	case statement.ServerLog:
		_, path := s.File()
		return !input.IsPipe(path)
	case statement.Leader:
		return !archive.IsPipe(s.Value)
	}
	return s.Value != "" || s.Flag.Row().Form != statement.One
}

// InForce returns the statements that hold for the inputs, from the command line and from the incident's folder.
func (r *Request) InForce() statement.List {
	if r.Folder == nil {
		return r.Stated
	}
	return r.Folder.Stated.Where(func(s statement.Statement) bool { return r.Verbs.takes(r.Verb, s.Flag, r.Purpose) })
}

// NamesKafka reports whether a release of Kafka is named.
func (r *Request) NamesKafka() bool { return r.Kafka != broker.Version{} }

// KafkaOrLatest returns the named release, or else the newest one.
func (r *Request) KafkaOrLatest() broker.Version { return cmp.Or(r.Kafka, broker.Latest) }

// IsFiltered reports whether --topic, --partition or the PATHs select partitions.
func (r *Request) IsFiltered() bool { return r.Input.IsFiltered() }

// IsPartial reports whether the command judges only some of the partitions.
func (r *Request) IsPartial() bool { return r.IsFiltered() || r.Shard.Count > 1 }

// Accepts reports whether the operator has given up the missing records of a topic.
func (r *Request) Accepts(topic string) bool {
	if r.Folder != nil {
		return r.Folder.AcceptsDeletion(topic)
	}
	return len(r.AcceptLoss) > 0 && r.AcceptLoss.Match(topic)
}

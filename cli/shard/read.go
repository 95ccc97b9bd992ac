package shard

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"slices"
)

const maxLineBytes = 256 << 20

// Output is what one shard wrote.
type Output struct {
	file string
	err  error // why it cannot be used

	command, version string
	header           header
	state            []byte
	lastError        string
	sum              hash.Hash
	verified, ended  bool
}

// header is the "shard" line.
type header struct {
	Shard, Of, Partitions, Format int
	Inputs                        string
	Flags                         []string
}

func (o *Output) spec() Spec { return Spec{o.header.Shard, o.header.Of} }

// unreadable returns the Output for a file that could not be opened or parsed.
func unreadable(file string, err error) *Output { return &Output{file: file, err: err} }

var (
	firstLine = []byte(`{"type":"kafsck",`)
	// usedLines are the prefixes of the lines that a merge decodes. All other lines only go into
	// the checksum.
	usedLines = [][]byte{firstLine, []byte(`{"type":"shard`), []byte(`{"type":"error",`), []byte(`{"type":"summary",`)}
)

// read returns the outputs in a file, which may hold several in a row. It returns at least one;
// Merge reports those that are unusable. version is that of this program.
func read(file string, r io.Reader, version string) (list []*Output) {
	var current *Output
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, maxLineBytes)
	for number := 1; lines.Scan(); number++ {
		line := bytes.TrimSpace(lines.Bytes())
		if len(line) == 0 {
			continue
		}
		// If the previous output was truncated, the next one may begin in the middle of a line.
		switch start := bytes.Index(line, firstLine); {
		case start >= 0:
			line, current = line[start:], &Output{file: file, sum: sha256.New()}
			list = append(list, current)
		case current == nil || current.ended:
			current = unreadable(file, fmt.Errorf("line %d is not the start of a shard; merge needs the unchanged output of --shard K/N --json", number))
			list = append(list, current)
		}
		if current.err == nil {
			current.err = current.add(line, number)
		}
	}
	for _, o := range list {
		if o.err == nil {
			o.err = o.check(version)
		}
	}
	if err := lines.Err(); errors.Is(err, bufio.ErrTooLong) {
		list = append(list, unreadable(file, errors.New("not a shard: a line is longer than 256 MiB")))
	} else if err != nil {
		list = append(list, unreadable(file, err))
	} else if len(list) == 0 {
		list = append(list, unreadable(file, errors.New("is empty; run its shard again")))
	}
	return list
}

func (o *Output) add(line []byte, number int) error {
	var x struct {
		Type, Command, Version, Message, SHA256 string
		Data                                    []byte
		header
	}
	if slices.ContainsFunc(usedLines, func(prefix []byte) bool { return bytes.HasPrefix(line, prefix) }) && json.Unmarshal(line, &x) != nil {
		return fmt.Errorf("%s is truncated or damaged at line %d; run it again", o.name(), number)
	}
	switch x.Type {
	case "kafsck":
		o.command, o.version = x.Command, x.Version
	case "shard":
		o.header, o.verified = x.header, false
	case "shard-state":
		o.state, o.verified = append(o.state, x.Data...), false
	case "shard-end":
		if o.verified = x.SHA256 == hex.EncodeToString(o.sum.Sum(nil)); !o.verified {
			return fmt.Errorf("%s does not match its checksum: lines were changed or removed; run it again", o.name())
		}
	case "error":
		o.lastError = x.Message
	case "summary":
		o.ended = true
	}
	o.sum.Write(line)
	o.sum.Write([]byte{'\n'})
	return nil
}

func (o *Output) name() string {
	if !o.spec().valid() {
		return "the shard"
	}
	return "shard " + o.spec().String()
}

// check returns an error if an output that was read to its end cannot be used.
func (o *Output) check(version string) error {
	isShard := o.spec().valid() && o.header.Partitions >= 0 && slices.Contains([]string{"triage", "check", "diff", "loss"}, o.command)
	switch {
	case o.ended && !isShard && o.lastError != "":
		return fmt.Errorf("not a shard: that run had no --shard, or failed with: %s", o.lastError)
	case o.ended && !isShard:
		return errors.New("not a shard: it was written without --shard K/N")
	case !o.ended || !o.verified:
		return fmt.Errorf("%s is truncated: its last lines are missing; run it again", o.name())
	case o.header.Format != stateFormat:
		return fmt.Errorf("%s was written by kafsck %s (shard format %d), and this is %s (format %d); merge with the version that wrote it",
			o.name(), o.version, o.header.Format, version, stateFormat)
	}
	return nil
}

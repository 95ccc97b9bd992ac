package input

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"kafsck/cli/console"
	"kafsck/format/internaltopic"
	"kafsck/incident/check"
	"kafsck/internal/exit"
	"kafsck/logdir"
)

// RemoteListFlag is --remote-segments TOPIC-PARTITION=FILE, repeatable.
type RemoteListFlag map[string][]string

func (f *RemoteListFlag) String() string { return "" }
func (f *RemoteListFlag) Type() string   { return "PARTITION=FILE" }

func (f *RemoteListFlag) Set(s string) error {
	name, file, ok := strings.Cut(s, "=")
	if !ok || file == "" || !IsPartitionName(name) {
		return fmt.Errorf("want PARTITION=FILE, such as orders-0=remote.json")
	}
	if *f == nil {
		*f = RemoteListFlag{}
	}
	(*f)[name] = append((*f)[name], file)
	return nil
}

// Values returns the values as they were typed.
func (f RemoteListFlag) Values() (values []string) {
	for _, name := range slices.Sorted(maps.Keys(f)) {
		for _, file := range f[name] {
			values = append(values, name+"="+file)
		}
	}
	return values
}

const remoteListHint = `give a remote segment's leader epoch index, or write a list such as [{"id":"Q2Fz","startOffset":0,"endOffset":40,"epochs":{"5":0,"7":15}}]`

// maxRemoteList bounds a list of remote segments: 500,000 of them take some 60 MB.
const maxRemoteList = 64 << 20

// Read reads the lists that the flag names. If a list is for a partition that c does not have, it
// adds an error to c.Errors.
func (f RemoteListFlag) Read(a *console.App, c *logdir.Case) (map[string][]check.RemoteSegment, error) {
	out := map[string][]check.RemoteSegment{}
	for _, name := range slices.Sorted(maps.Keys(f)) {
		files, err := sideFiles(a, f[name]...)
		if err != nil {
			return nil, exit.Usagef("--remote-segments: %v", err)
		}
		files = slices.DeleteFunc(files, func(file sideFile) bool { return isOtherRemoteObject(file.name) })
		if len(files) == 0 {
			return nil, exit.Usagef("--remote-segments: %s is no list of segments and no leader epoch index", f[name][0]).Hint(remoteListHint)
		}
		for _, file := range files {
			data, err := ReadText(a, file.name, maxRemoteList)
			if err != nil {
				return nil, exit.Usagef("--remote-segments: %v", err)
			}
			list, err := parseRemoteList(data, file.name)
			if err != nil {
				return nil, exit.Usagef("--remote-segments: %s: %v", file.name, err).Hint(remoteListHint)
			}
			out[name] = append(out[name], list...)
		}
		if !slices.ContainsFunc(slices.Collect(c.AllPartitions()), func(p *logdir.Partition) bool { return p.Name() == name }) {
			c.Errors = append(c.Errors, logdir.PathError{Path: files[0].name, Err: fmt.Errorf("--remote-segments: no partition %s among the inputs", name)})
		}
	}
	return out, nil
}

// parseRemoteList reads a list of remote segments:
//
//	[{"id":"Q2Fz…","startOffset":0,"endOffset":40,"epochs":{"5":0,"7":15}}]
//
// endOffset is inclusive, as in RemoteLogSegmentMetadata. epochs maps leader epochs to their start offsets in the
// segment. A file that is not JSON is read as a leader epoch index.
func parseRemoteList(data []byte, file string) ([]check.RemoteSegment, error) {
	if !bytes.ContainsAny(data, "[{") {
		return parseEpochIndex(data, file)
	}
	var lines []struct {
		ID     string           `json:"id"`
		Start  *int64           `json:"startOffset"`
		End    *int64           `json:"endOffset"`
		Epochs map[string]int64 `json:"epochs"`
	}
	if err := json.Unmarshal(data, &lines); err != nil {
		return nil, err
	}
	var out []check.RemoteSegment
	for i, l := range lines {
		if l.Start == nil || l.End == nil || *l.Start < 0 || *l.End < *l.Start || *l.End == 1<<63-1 {
			return nil, fmt.Errorf("segment %d: startOffset and endOffset are missing or not a valid range", i+1)
		}
		r := check.RemoteSegment{ID: l.ID, From: *l.Start, To: *l.End + 1, Source: file}
		for text, start := range l.Epochs {
			epoch, err := strconv.ParseInt(text, 10, 32)
			if err != nil || epoch < 0 || start < 0 {
				return nil, fmt.Errorf("segment %d: epoch %q from %d: both must be numbers, 0 or more", i+1, text, start)
			}
			r.Epochs = append(r.Epochs, internaltopic.EpochStart{Epoch: int32(epoch), Start: start})
		}
		slices.SortFunc(r.Epochs, func(a, b internaltopic.EpochStart) int { return cmp.Compare(a.Epoch, b.Epoch) })
		out = append(out, r)
	}
	return out, nil
}

package kraft

import (
	"bytes"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

// outlined returns the fields of a log that Outline promises.
func outlined(l *Log) []any {
	snapshots := slices.Clone(l.Snapshots)
	for i := range snapshots {
		snapshots[i].TimeMs = -1
	}
	level, _ := l.MetadataVersion()
	return []any{l.StartOffset, l.EndOffset, l.RaftEpoch, l.EndTimeMs, l.SnapshotEnd, l.SnapshotName, snapshots,
		l.Leaders, l.KRaftVersion, l.Voters, l.Batches, l.OpenTransaction, level}
}

// For any two recorded nodes, of one cluster or of two, an outline is either refused or equal to what Read returns.
func TestOutlineMatchesRead(t *testing.T) {
	var inputs []Input
	var logs []*Log
	dirs := nodes(t)
	for i, dir := range dirs {
		inputs = append(inputs, node(t, dir, false))
		logs = append(logs, read(t, inputs[i]))
	}
	ofOthers := 0
	for i, want := range logs {
		digest, ok := want.Digest()
		if !ok {
			continue
		}
		for k, reference := range logs {
			got, ok := reference.Outline(inputs[k], inputs[i], []Digest{digest})
			if !ok {
				continue
			}
			if i != k {
				ofOthers++
			}
			if diff := cmp.Diff(outlined(want), outlined(got), cmpopts.EquateEmpty()); diff != "" {
				t.Errorf("%s from %s (-Read +Outline):\n%s", dirs[i], dirs[k], diff)
			}
		}
	}
	if ofOthers == 0 {
		t.Error("no node could be outlined from another one")
	}
}

func TestOutlineRefusesOtherBatches(t *testing.T) {
	const name = "00000000000000000000.log"
	logWith := func(middle string) Input {
		return Input{Logs: []File{file(name, logOf(
			records(topicRecord("a", [16]byte{1})), records(topicRecord(middle, [16]byte{2})), records(topicRecord("c", [16]byte{3}))))}}
	}
	reference := read(t, logWith("b"))
	for middle, want := range map[string]bool{"b": true, "x": false} {
		digest, _ := read(t, logWith(middle)).Digest()
		if _, ok := reference.Outline(logWith("b"), logWith(middle), []Digest{digest}); ok != want {
			t.Errorf("a copy with topic %q: outlined is %v", middle, ok)
		}
	}
}

func TestDigestTail(t *testing.T) {
	one := records(topicRecord("a", [16]byte{1}))
	data, size := logOf(one, one, one, one), int64(len(logOf(one)))
	flipped := bytes.Clone(data)
	flipped[2*size+size/2] ^= 1
	for name, c := range map[string]struct {
		data           []byte
		position, from int64 // from is -1 if there must be no digest
	}{
		"from the start":      {data, 0, 0},
		"from inside a batch": {data, size / 2, 1},
		"a flipped bit":       {flipped, size / 2, -1},
		"a torn batch":        {data[:len(data)-1], 0, -1},
		"zeros at the end":    {append(bytes.Clone(data), make([]byte, 100)...), 0, -1},
	} {
		d, start, ok, err := DigestTail(file("x", c.data), c.position)
		if err != nil || ok != (c.from >= 0) || ok && (d.From != c.from || d.To != 4 || start != c.from*size) {
			t.Errorf("%s: %+v from position %d, %v, %v", name, d, start, ok, err)
		}
	}
}

package report

import (
	"bytes"
	"strings"
	"testing"

	"kafsck/format/checkpoint"
	"kafsck/incident/model"
	"kafsck/report/dumptext"
)

// What Kafka does about a file that it refuses is said of every kind of text file that
// it can refuse, in text and JSON.
func TestMalformedFiles(t *testing.T) {
	offsets := []string{"replication-offset-checkpoint", "recovery-point-offset-checkpoint", "log-start-offset-checkpoint", "cleaner-offset-checkpoint"}
	for _, unchecked := range []bool{false, true} {
		bad := &checkpoint.Malformed{Line: 3, Text: "a\x1bb", Reason: "no number", Unchecked: unchecked}
		print := map[string]func(dumptext.Dump){
			"leader-epoch-checkpoint": func(d dumptext.Dump) { d.Epochs(&checkpoint.EpochFile{Malformed: bad}) },
			"partition.metadata":      func(d dumptext.Dump) { d.PartitionMetadata(&checkpoint.PartitionMetadata{Malformed: bad}) },
			"meta.properties":         func(d dumptext.Dump) { d.MetaProperties(&checkpoint.MetaProperties{Malformed: bad}) },
			"quorum-state":            func(d dumptext.Dump) { d.QuorumState(&checkpoint.QuorumState{Malformed: bad}) },
		}
		for _, kind := range offsets {
			print[kind] = func(d dumptext.Dump) { d.Offsets(kind, &checkpoint.OffsetFile{Malformed: bad}) }
		}
		if len(print) != len(dumptext.Consequences) {
			t.Errorf("%d kinds, %d consequences", len(print), len(dumptext.Consequences))
		}
		for kind, f := range print {
			says := dumptext.Consequences[kind][0]
			if unchecked {
				says = dumptext.Consequences[kind][1]
			}
			var text, lines bytes.Buffer
			for _, d := range []dumptext.Dump{dumptext.NewDumpText(&text, dumptext.DumpTextOptions{}), NewDumpJSON(NewJSON(&lines, "dump", ""), dumptext.ValueAuto)} {
				d.File(&dumptext.DumpFile{Path: kind})
				f(d)
			}
			for _, want := range []string{"MALFORMED: line 3: no number\n", `the line reads "a\x1bb"`, "Kafka refuses the file: " + says} {
				if says == "" || !strings.Contains(text.String(), want) {
					t.Errorf("%s: no %q in\n%s", kind, want, text.String())
				}
			}
			if !strings.Contains(lines.String(), `"line":3,"text":"a\u001bb","reason":"no number"`) || !strings.Contains(lines.String(), says) {
				t.Errorf("%s: %s", kind, lines.String())
			}
		}
	}
}

// A broker without a known id is its folder's name in JSON, a number otherwise.
func TestDumpBroker(t *testing.T) {
	for want, ref := range map[string]*model.BrokerRef{`"broker":null`: nil, `"broker":7`: {ID: 7, Known: true, Name: "7"}, `"broker":"disk-a"`: {Name: "disk-a"}} {
		var out bytes.Buffer
		d := NewDumpJSON(NewJSON(&out, "dump", ""), dumptext.ValueAuto)
		d.File(&dumptext.DumpFile{Path: "x", Broker: ref})
		d.CleanShutdown(&checkpoint.CleanShutdown{})
		if !strings.Contains(out.String(), want) {
			t.Errorf("no %s in %s", want, out.String())
		}
	}
}

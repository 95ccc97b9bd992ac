package cli

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"kafsck/internal/exit"
	"kafsck/internal/fixture"
)

// The tests in forms_*_test.go hand a recorded incident over in the forms that people use. Each
// form must give the result of the unchanged input, or name what was not read.

const firstSegment = "00000000000000000000.log"

// handover is a recording of an unclean election that lost 100 committed records.
type handover struct {
	held                      string // one broker still has them
	gone                      string // only its log and the acks show them
	acks, log                 string // contents
	holder, leader, partition string // folder names
	firstLostMs               int64
}

func newHandover(t *testing.T, recording string) *handover {
	root := fixture.Unpack(t, recording)
	h := &handover{held: root + "/stage-b", gone: root + "/stage-c", acks: contentOf(root + "/acks.jsonl")}
	for _, l := range runForm(t, h.held).of("loss") {
		if l["committed"] == "yes" {
			h.holder, h.leader, h.partition = fmt.Sprint("broker-", l["heldBy"].([]any)[0]), fmt.Sprint("broker-", l["leader"]), l["partition"].(string)
			h.firstLostMs = sure(strconv.ParseInt(fmt.Sprint(l["firstTimestampMs"]), 10, 64))
		}
	}
	h.log = string(fixture.Tree(t, "server-logs")[recording+"/"+h.holder+".log"].Data)
	return h
}

func (h *handover) replica() string { return filepath.Join(h.held, h.holder, h.partition) }

// form runs f as a subtest in an empty working directory.
func form(t *testing.T, name string, f func(t *testing.T)) {
	t.Run(name, func(t *testing.T) {
		t.Chdir(t.TempDir())
		f(t)
	})
}

type formResult struct {
	t      *testing.T
	code   int
	output string
	rows   []map[string]any
}

func runForm(t *testing.T, args ...string) formResult { return pipeForm(t, "", args...) }

func pipeForm(t *testing.T, stdin string, args ...string) formResult {
	code, out, errs := kafsckReading(stdin, append(args, "--json")...)
	return formResult{t, code, errs + out, lines(t, out)}
}

func (r formResult) of(kind string) []map[string]any {
	return slices.DeleteFunc(slices.Clone(r.rows), func(row map[string]any) bool { return row["type"] != kind })
}

// unnamed drops the names that a log takes from its path.
func (r formResult) unnamed() formResult {
	for _, row := range r.rows {
		delete(row, "partition")
		delete(row, "broker")
		delete(row, "leader")
	}
	return r
}

// facts are the result without paths, prose and notes.
func (r formResult) facts() []string {
	out := []string{fmt.Sprint("exit ", r.code)}
	for _, row := range r.rows {
		if row["type"] == "note" || row["severity"] == "note" {
			continue
		}
		fact := ""
		for _, key := range strings.Fields("type partition broker state kind code leader from to offset baseOffset logEndOffset highWatermark batches records committed acknowledged heldBy cause errors") {
			if v, ok := row[key]; ok {
				fact += fmt.Sprint(key, "=", v, " ")
			}
		}
		out = append(out, fact)
	}
	slices.Sort(out)
	return out
}

func (r formResult) equals(clean formResult) formResult {
	r.t.Helper()
	if got, want := r.facts(), clean.facts(); clean.code > exit.Findings || !slices.Equal(got, want) {
		r.t.Errorf("exit %d, clean %d; %d lines, clean %d; not in the clean result: %.3000s\n%.400s", r.code, clean.code, len(got), len(want),
			strings.Join(slices.DeleteFunc(got, func(s string) bool { return slices.Contains(want, s) }), "\n"), r.output)
	}
	return r
}

func (r formResult) says(texts ...string) formResult {
	r.t.Helper()
	for _, text := range texts {
		if !strings.Contains(r.output, text) {
			r.t.Errorf("no %q in\n%.1500s", text, r.output)
		}
	}
	return r
}

func (r formResult) exits(code int) formResult {
	r.t.Helper()
	if r.code != code {
		r.t.Errorf("exit %d, want %d\n%.1500s", r.code, code, r.output)
	}
	return r
}

func (r formResult) notRead(texts ...string) formResult {
	r.t.Helper()
	r.output = fmt.Sprint(r.of("error"))
	return r.exits(r.code&exit.Findings | exit.Incomplete).says(texts...)
}

func (r formResult) loses(want int) formResult {
	r.t.Helper()
	got := 0
	for _, l := range r.of("loss") {
		if n, err := strconv.Atoi(fmt.Sprint(l["records"])); err == nil && l["committed"] == "yes" {
			got += n
		}
	}
	if got != want {
		r.t.Errorf("%d committed records lost, want %d", got, want)
	}
	return r
}

var archiveKinds = []string{".tar", ".tgz", ".tar.zst", ".zip"}

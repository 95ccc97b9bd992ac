package cli

import (
	"regexp"
	"strings"
	"testing"

	"kafsck/internal/base/exit"
	"kafsck/internal/testing/fixture"
)

// closeWith keeps a stage of the recording in incident-1, adds a later one as the new evidence, and closes the incident.
func (d desk) closeWith(first, later, flags string) (verdict string) {
	shellIn(d.T, d.dir, "kafsck --keep incident-1 in/"+first+"; mv in/"+later+" incident-1/evidence-2")
	return strings.Join(strings.Fields(d.expect("kafsck --close "+flags+" incident-1", 0, "CLOSED")), " ")
}

func TestPostmortemOfAPowerCut(t *testing.T) {
	exhaustiveInParallel(t)
	d := deskWith(t, "recovery-power-loss")
	verdict := d.closeWith("power", "power-restarted", "--accept-loss '*'")
	gone := regexp.MustCompile(`lost for good at least (\d+ committed records)`).FindStringSubmatch(verdict)
	if gone == nil {
		t.Fatalf("the closing check names no loss:\n%s", verdict)
	}
	d.expect("cd in && kafsck ../incident-1/evidence-2", 0, "count as known", "!LOST")
	// The first evidence has to outlive the directories that it was taken from.
	page := d.expect("rm -r in; kafsck report -q incident-1 --out p.md && cat p.md", 0, "**CLOSED**", "Brokers 1, 2 and 3 crashed at 2026-12-26 01:55:52Z",
		"At least "+gone[1]+", in topics orders", "gave up 1,019 records", "In the incident of 2026-12-26, topic orders lost at least 78 committed records for good.",
		"!stopped", "!at risk", "!no incident")
	if last := page[strings.LastIndex(page, "\n## "):]; !strings.Contains(last, "would have prevented") || !strings.Contains(last, "flush.messages was not set") {
		t.Errorf("the postmortem ends with\n%s", last)
	}
}

func TestPostmortemOfAReceipt(t *testing.T) {
	t.Parallel()
	d := desk{t, fixture.Unpack(t, "release-f50f6ade-receipt")}
	verdict := d.expect("kafsck --known lost.jsonl.receipt copies", 0)
	restored := regexp.MustCompile(`RESTORED +(\d+) lost records`).FindStringSubmatch(verdict)
	if restored == nil {
		t.Fatalf("the verdict names no restore:\n%s", verdict)
	}
	d.expect("kafsck report -q --known lost.jsonl.receipt copies --out p.md && cat p.md", 0, "**RESTORED**", "was elected uncleanly",
		restored[1]+" records of topic orders were restored, at 20", "unclean.leader.election.enable was", "!no incident", "!kafsck-restore")
	d.expect("kafsck report -q copies --out r.md; cat r.md; exit 1", exit.Findings, "**LOST**", "!postmortem")
}

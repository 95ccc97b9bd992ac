package cli

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"kafsck/internal/exit"
	"kafsck/internal/fixture"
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
	_, prevention, _ := strings.Cut(page, "would have prevented")
	prevention, _, _ = strings.Cut(prevention, "\n## ")
	if !strings.Contains(prevention, "flush.messages was not set") {
		t.Errorf("the postmortem does not say what would have prevented the loss:\n%s", page)
	}
}

func TestADeadDiskAndASkippingGroupAreNamedToTheEnd(t *testing.T) {
	t.Parallel()
	d := deskWith(t, "folder-drills/idle-zookeeper")
	const dead = "the dead disk of broker 3"
	d.expect("kafsck --keep incident-1 --dead 3 in/first; exit 1", exit.Findings, "More may be lost", dead)
	write(t, filepath.Join(d.dir, "incident-1/plan.json.receipt"), `{"type":"kafsck-restore-receipt","version":1}
{"type":"group","group":"billing","positions":[{"topic":"orders","partition":0,"before":9,"after":9,"mayHaveSkipped":[[5,9]]}]}
{"type":"summary"}`)
	shellIn(t, d.dir, "mv in/later incident-1/evidence-2")
	const flags = " --running 1,3,5,8 --accept-loss '*' incident-1"
	const skipped = "billing (orders-0, offsets 5–8)"
	d.expect("kafsck --close"+flags+" | tr -s ' \\n' ' '", 0, "whether more is lost", dead, skipped)
	d.expect("kafsck --json incident-1; exit 0", 0, `"mayHaveLostMore":true`, `"unseen":{"deadBrokers":[3]},"mayHaveSkipped":["billing"]`)
	d.expect("kafsck report -q incident-1 --out p.md; cat p.md", 0, "More may be lost", dead, skipped)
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

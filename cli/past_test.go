package cli

import (
	"path/filepath"
	"testing"

	"kafsck/internal/exit"
	"kafsck/internal/fixture"
)

// healedDesk has an unclean election with its server logs. In stage-c, no disk has the lost records any more.
func healedDesk(t *testing.T) desk {
	d := deskWith(t, "unclean-election")
	rename(t, fixture.Unpack(t, "server-logs/unclean-election"), filepath.Join(d.dir, "in/logs"))
	return d
}

func TestClosingNeverShrinksAProvedLoss(t *testing.T) {
	t.Parallel()
	for flags, want := range map[string]string{
		"--server-log in/logs": "100 committed records were lost for good",
		"--acks in/acks.jsonl": "100 committed records were lost for good",
		"":                     "records may be lost for good",
	} {
		d := healedDesk(t)
		d.expect("kafsck --keep incident-1 "+flags+" in/stage-c", exit.Findings, "kafsck --close incident-1", "!known.jsonl")
		d.expect("kafsck --close incident-1", 0, "CLOSED")
		d.expect("kafsck report -q incident-1 --out p.html && cat p.html", 0, want, "!badge good")
	}
}

func TestAReportWithoutARecoveryHasTheEntireStory(t *testing.T) {
	t.Parallel()
	d := healedDesk(t)
	const inputs = " --server-log in/logs in/stage-c"
	d.expect("kafsck loss --json"+inputs+" > known.jsonl", exit.Findings)
	for _, flags := range []string{"", " --known known.jsonl"} {
		d.expect("rm -f r.md; kafsck report -q --out r.md"+flags+inputs+"; cat r.md", 0,
			"Broker 2 was elected uncleanly", "100 committed records, in topic unclean-demo", "With unclean.leader.election.enable=false", "!no new incident")
	}
}

// The topics oops and again were deleted three minutes before the power cut.
func TestATopicWhoseFilesAreGoneIsNamed(t *testing.T) {
	t.Parallel()
	d := deskWith(t, "recovery-power-loss")
	d.expect("kafsck --json in/power-restarted", exit.Incomplete, `"kind":"deleted-topic"`, `oops`)
	d.expect("kafsck --json --before in/power in/power-restarted", exit.Findings, `"topicsDeleted":["again","oops"]`)
}

func TestRecordsThatWereNeverCommittedAreOfferedAsSuch(t *testing.T) {
	t.Parallel()
	d := deskWith(t, "below-hw-clean")
	shellIn(t, d.dir, "kafsck --keep incident-1 in/stage-b; mv in/stage-c incident-1/evidence-2")
	d.expect("kafsck --close incident-1", exit.Findings, "NOT CLOSED 5 records", "They were never committed", "--accept-loss")
	d.expect("kafsck export --missing --out incident-1/lost.jsonl incident-1", 0, "!may have been committed")
}

// The two recordings are successive faults of one cluster. The bundles are as coarse as those of large logs.
func TestASecondIncidentIsClosedAndReportedOnItsOwn(t *testing.T) {
	exhaustiveInParallel(t)
	d := deskWith(t, "deleted")
	d.closeWith("deleted", "recreated-and-retention", "--running 1,2,3 --accept-loss '*'")
	rename(t, fixture.Unpack(t, "recovery-power-loss"), filepath.Join(d.dir, "later"))
	d.expect("for s in power power-restarted; do mkdir $s; for n in 1 2 3; do kafsck collect -q --quick --detail 1KiB later/$s/broker-$n/d* --out $s/broker-$n.kafsck; done; done", 0)
	d.expect("mv incident-1 monday", 0) // the name of the earlier folder does not matter
	d.expect("kafsck --keep incident-2 power", exit.Findings|exit.Incomplete, "AT RISK", "LOST ", "!results: LOST", "!oops")
	d.expect("mv power-restarted incident-2/evidence-2; kafsck --close --accept-loss '*' incident-2", exit.Incomplete, "--tails incident-2")
	d.expect("for n in 1 2 3; do kafsck collect -q later/power-restarted/broker-$n/d* --tails incident-2 --out incident-2/evidence-2/broker-$n.tails.kafsck; done", 0)
	d.expect("kafsck --close incident-2", 0, "CLOSED", "lost for good at least 127 ", "!oops")
	d.expect("kafsck report -q incident-2 --out 2.md && cat 2.md", 0, "crashed at 2026-12-26 01:55:52Z", "At least 127 ", "!oops")
	d.expect("kafsck report -q monday --out 1.md && cat 1.md", 0, "oops", "!crashed")
}

// A closed folder has both files. Once no disk has the records, they can differ in where the loss ends.
func TestAListOfLossesDoesNotAddToItsReceipt(t *testing.T) {
	t.Parallel()
	d := deskWith(t, "release-ffbeac85-receipt")
	d.expect(`kafsck loss --json --known in/lost.jsonl.receipt in/copies | sed -E 's/"to":[0-9]+/"to":999/' > known.jsonl`, 0)
	d.expect("kafsck --known in/lost.jsonl.receipt --known known.jsonl in/copies", 0, "RESTORED 30 lost records")
}

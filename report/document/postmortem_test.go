package document

import (
	"strings"
	"testing"

	"kafsck/broker/groupreset"
	"kafsck/incident/model"
	"kafsck/records/receipt"
	"kafsck/verdict"
	"kafsck/verdict/closing"
)

func TestPostmortemAgreesWithTheRestore(t *testing.T) {
	fates := verdict.Fates{closing.Restored: 302, closing.Fate(receipt.Declined): 23}
	d := &Document{Recovery: &Recovery{Closed: true, Aftermath: &verdict.Aftermath{
		Fates: fates, FatesByTopic: map[string]verdict.Fates{"out": fates}, Sent: 284,
		Restores: []receipt.Header{{WrittenMs: 1000}},
		Resets:   map[string][]groupreset.Done{"billing": {{Topic: "in", From: 100, To: 94}}},
	}}}
	d.view.Verdict = new(verdict.Case)
	for _, c := range []struct{ got, want string }{
		{d.outcome(), "no record is known to be lost for good; 302 lost records were restored; the restore left out 23 records"},
		{strings.Join(d.goneForGood(), " "), "Nothing. The restore left out 23 records of topic out as outdated"},
		{strings.Join(d.restored(), " "), "kafsck-restore sent 284 of them."},
		{d.groupNotices()[0].Text, "billing was moved back by 6 offsets"},
	} {
		if !strings.Contains(c.got, c.want) {
			t.Errorf("%q lacks %q", c.got, c.want)
		}
	}
	d.Recovery.GoneByTopic = map[string]verdict.Totals{"in": {Partitions: 1}}
	if text := d.groupNotices()[0].Text; !strings.Contains(text, "may have acted on records of topic in that Kafka no longer has") {
		t.Errorf("a group that was moved back over lost records is told only %q", text)
	}
}

func TestAStopForARepairIsNotCalledACrash(t *testing.T) {
	down := func(broker int32, timeMs int64) []model.Crash {
		return []model.Crash{{Processes: []model.Process{{Broker: broker, BrokerEpoch: timeMs}}, TimeMs: timeMs, Recorded: true}}
	}
	d := &Document{Recovery: &Recovery{Aftermath: new(verdict.Aftermath), WasStopped: func(broker int32) bool { return broker == 1 }}}
	d.view.Verdict = new(verdict.Case)
	cluster := new(model.Cluster)
	d.view.Verdict.Crashes.Add(cluster, "t", down(1, 1000))
	d.later.Crashes.Add(cluster, "t", down(1, 2000))
	d.later.Crashes.Add(cluster, "t", down(2, 3000))
	got := d.history(&d.view)
	for i, want := range []string{"Broker 1 crashed", "Broker 1 went down", "Broker 2 crashed"} {
		if i >= len(got) || !strings.HasPrefix(got[i], want) {
			t.Errorf("the history is %q, want event %d to begin with %q", got, i, want)
		}
	}
}

package document

import (
	"strings"
	"testing"

	"kafsck/internal/admin/groupreset"
	"kafsck/internal/answer/closing"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/formats/receipt"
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

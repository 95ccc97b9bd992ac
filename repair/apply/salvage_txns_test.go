package apply

import (
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
	"kafsck/repair/salvage"
)

// TestSalvageWithoutMarker: an ABORT marker that no copy has whole leaves aborted records that read as committed, and
// the salvage says so as a plan does (TestMarkerThatGoes: the same recording and the same byte).
func TestSalvageWithoutMarker(t *testing.T) {
	root := fixture.Unpack(t, "base/B1")
	flip(t, filepath.Join(root, "tx-0", "00000000000000000100.log"), 3078)
	p, _ := salvaged(t, root, salvage.SalvageOptions{})
	told := 0
	for i := range p.Salvaged.Partitions {
		s := &p.Salvaged.Partitions[i]
		told += s.TransactionCount
		if s.Partition != "tx-0" {
			continue
		}
		if len(s.Transactions) != 1 {
			t.Fatalf("%+v", s.Transactions)
		}
		x := s.Transactions[0]
		if x.ProducerID != 4001 || x.From != 123 || x.To != 132 || x.Records != 9 || x.Was != "aborted" || x.Now != "committed" || x.Marker == nil || *x.Marker != 135 || !strings.Contains(x.Proof, ".txnindex") {
			t.Errorf("%+v", x)
		}
	}
	if told != 1 {
		t.Errorf("%d transactions told", told)
	}
}

// TestSalvageOfTransactions: what is told depends on whether any copy has the marker.
func TestSalvageOfTransactions(t *testing.T) {
	const head = "clusterid=c ; topic t-0 ; segment 0\nbatch txn pid=9 pepoch=0 seq=0 ; batch ; marker abort pid=9 pepoch=0 ; batch ; batch txn pid=9 pepoch=0 seq=1 ; marker commit pid=9 pepoch=0 ; batch\n"
	const lost = "damage batch=2 field=crc flip=1\n"
	for name, c := range map[string]struct {
		text, was string
	}{
		"the only copy lost it": {"broker 1 " + head + lost, "aborted"},
		"both copies lost it":   {"broker 1 " + head + lost + "broker 2 " + head + lost, "aborted"},
		"the other copy has it": {"broker 1 " + head + lost + "broker 2 " + head, ""},
		"a whole log":           {"broker 1 " + head, ""},
		"another batch is lost": {"broker 1 " + head + "damage batch=6 field=crc flip=1\n", ""},
	} {
		t.Run(name, func(t *testing.T) {
			p, _ := salvaged(t, logtest.Dir(t, c.text), salvage.SalvageOptions{})
			s := &p.Salvaged.Partitions[0]
			was := ""
			for _, x := range s.Transactions {
				was += x.Was
			}
			if was != c.was {
				t.Errorf("got %q, want %q: %+v", was, c.was, s.Transactions)
			}
		})
	}
}

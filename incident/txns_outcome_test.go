package incident_test

import (
	"encoding/binary"
	"strings"
	"testing"
	"testing/fstest"

	"kafsck/incident"
	"kafsck/incident/txns"
	"kafsck/internal/fixture"
)

// The unclean election of zookeeper-busy cut off the COMMIT marker of the transaction at offset 319 of ledger-0, and
// dozens of later transactions of the same producer epoch.
func TestOutcomeOfATransactionWhoseMarkerAnElectionRemoved(t *testing.T) {
	t.Parallel()
	const recording, began = "zookeeper-busy", "2026-12-26 02:02:14Z"
	stages := func(folders ...string) fstest.MapFS {
		tree := fstest.MapFS{}
		for _, folder := range folders {
			part(t, tree, recording, folder, folder)
		}
		return tree
	}
	// Compaction leaves only the newest state of a transactional id.
	compacted := func(tree fstest.MapFS) fstest.MapFS {
		for name, f := range tree {
			if strings.HasPrefix(name, "healed/") && strings.Contains(name, "/__transaction_state-1/") && strings.HasSuffix(name, ".log") {
				tree[name] = &fstest.MapFile{Data: lastBatch(f.Data), ModTime: f.ModTime}
			}
		}
		return withoutPaths(tree, "incident/broker-2/__transaction_state")
	}
	for _, c := range []struct {
		name                    string
		tree                    fstest.MapFS
		basis                   txns.HangingBasis
		decision, lostIn, cites string
		truncated               bool // another copy has the marker
	}{
		{"before the followers truncate", stages("incident"), txns.ByCoordinator, "commit", "", began, true},
		{"afterwards", stages("healed"), txns.ByCoordinator, "commit", "", began, false},
		{"both copies", stages("incident", "healed"), txns.ByCoordinator, "commit", "", began, true},
		{"compacted", compacted(stages("healed")), txns.ByCoordinator, "", "the unclean election of broker 1 (leader epoch 5)", "newer epoch", false},
		{"compacted, without ZooKeeper", withoutPaths(compacted(stages("healed")), "zookeeper-1/"), txns.ByCoordinator, "", "the election of leader epoch 5, if that was unclean", "newer epoch", false},
		{"compacted, with an earlier copy", compacted(stages("healed", "incident/broker-2")), txns.ByCoordinator, "commit", "", "marker at offset 323", true},
		{"no coordinator, with an earlier copy", withoutPaths(stages("healed", "incident/broker-2"), "__transaction_state"), "lost-marker", "commit", "", "marker at offset 323", true},
	} {
		inc := openWith(t, c.tree, incident.Options{Transactions: true, Match: func(topic string, n int32) bool { return topic == "ledger" && n == 0 }})
		tx := inc.TransactionJudge(txns.TransactionOptions{}).Judge(t.Context(), inc.One(t.Context(), inc.Refs()[0]))
		x := tx.Copies[0].Open[0]
		if x.First != 319 || !x.Hanging || x.Basis != c.basis || x.Decision != c.decision || x.LostIn != c.lostIn || x.MarkerOnReplica || x.MarkerTruncated != c.truncated || !strings.Contains(x.Why, c.cites) {
			t.Errorf("%s: %+v", c.name, x)
		}
	}
}

// With transaction.version 1, the coordinator's newest decision is of another transaction. Each one that the
// recording's longest replica has ended is cut off before its marker here, and must get that marker's outcome or none.
func TestOutcomeIsNeverThatOfAnotherTransaction(t *testing.T) {
	t.Parallel()
	const folder = "broker-2/ledger-0/"
	tree := fstest.MapFS{}
	for name, f := range below(fixture.Tree(t, "zookeeper-busy"), "incident") {
		if name == folder+"00000000000000000000.log" || name == "broker-2/meta.properties" || strings.HasPrefix(name, "broker-2/__transaction_state") {
			tree[name] = f
		}
	}
	log := tree[folder+"00000000000000000000.log"]
	known := map[string]int{}
	for at, n := 0, 0; at < len(log.Data)/2; at, n = at+firstBatchSize(log.Data[at:]), n+1 {
		const attributes, control, markerType = 22, 0x20, 69
		if log.Data[at+attributes]&control == 0 {
			continue
		}
		want := map[byte]string{0: "abort", 1: "commit"}[log.Data[at+markerType]]
		if want == "commit" && n%5 != 0 && !fixture.Exhaustive() {
			continue
		}
		tree[folder+"00000000000000000000.log"] = &fstest.MapFile{Data: log.Data[:at], ModTime: log.ModTime}
		inc := openWith(t, tree, incident.Options{Transactions: true, Match: func(topic string, _ int32) bool { return topic == "ledger" }})
		for _, x := range inc.TransactionJudge(txns.TransactionOptions{}).Judge(t.Context(), inc.One(t.Context(), inc.Refs()[0])).Copies[0].Open {
			if known[x.Decision]++; x.Decision != "" && x.Decision != want {
				t.Errorf("the transaction at offset %d: %s, want %s: %s", x.First, x.Decision, want, x.Why)
			}
		}
	}
	if known["commit"] < 5 || known["abort"] < 5 {
		t.Errorf("outcomes found: %v", known)
	}
}

func firstBatchSize(data []byte) int { return 12 + int(binary.BigEndian.Uint32(data[8:])) }

func lastBatch(log []byte) []byte {
	for firstBatchSize(log) < len(log) {
		log = log[firstBatchSize(log):]
	}
	return log
}

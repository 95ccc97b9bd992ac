package txns_test

import (
	"fmt"
	"testing"
)

func TestDeletedRecordsOfAnOpenTransactionAreNotReadable(t *testing.T) {
	for _, c := range []struct {
		logStart, readableFrom int64
		isDeleted              bool
	}{{0, 1, false}, {1, 1, false}, {4, 4, false}, {5, 5, true}} {
		log := start + plain + "batch records=4 pid=7 pepoch=0 seq=0 txn\n" + plain + fmt.Sprintf("epochs 0:%[1]d ; logstart %[1]d", c.logStart)
		judged, _ := judge(t, log)
		x := judged.Copies[0].Open[0]
		x.Decision = "commit"
		if x.ReadableFrom != c.readableFrom || x.HasCommittedRecords() == c.isDeleted {
			t.Errorf("with the log start %d, got %+v", c.logStart, x)
		}
	}
}

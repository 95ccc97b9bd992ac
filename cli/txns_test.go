package cli

import (
	"testing"

	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
)

// Every field of the lines of txns stands in the JSON reference.
func TestTransactionFieldsAreDocumented(t *testing.T) {
	const first = "batch pid=1 pepoch=0 txn ; batch pid=2 pepoch=0 txn ; marker commit pid=1 pepoch=0 ts=1700000000000 ; "
	odd := logtest.Dir(t, "broker 1\ntopic a-0 ; segment 0 ; "+first+"marker abort pid=2 pepoch=0 ts=1700009999000 ; batch pid=9 pepoch=0 txn ; damage batch=4 field=crc flip=1 ; batch\n"+
		"topic b-0 ; segment 0 ; batch pid=1 pepoch=0 txn ; marker abort pid=1 pepoch=0 ; batch\n"+
		"broker 2\ntopic a-0 ; segment 0 ; "+first+"batch records=4 ; batch pid=3 pepoch=0 txn ; batch pid=3 pepoch=1 txn\n"+
		"topic b-0 ; segment 0 ; batch pid=1 pepoch=0 txn ; marker commit pid=1 pepoch=0 ; batch\n")
	all := ""
	for _, path := range []string{odd, fixture.Unpack(t, "transactions/stage1-killed")} {
		_, out, _ := kafsck("txns", "--json", "--all", path)
		all += out
	}
	requireDocumented(t, all, "transaction", "last-stable", "marker-missing", "marker-conflict")
}

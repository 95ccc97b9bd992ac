package closing_test

import "testing"

// Broker 1 has stopped with a batch that it had not replicated, and broker 2 has got the producer's retry.
func TestARetryIsRestoredOnlyIfItWasLost(t *testing.T) {
	const (
		clean   = "create 1,2\nleader 2\n"
		write   = "batch key=a value=1 ts=100 pid=7 pepoch=0 seq=0"
		commit  = "marker commit pid=7 pepoch=0\n"
		stopped = "replica 1 e0:0..5\n" + write
	)
	retried := clean + newLeader + write + "\n"
	committed := clean + newLeader + write + " txn\n" + commit
	checkRows(t, []row{
		{"The first evidence has the retry", retried + stopped + "\nhw 5", retried, "", "passes"},
		{"It comes later", clean + newLeader + stopped + "\nhw 5", retried, "", "passes"},
		{"The verdict has counted the record as lost", plain + oldLeader + write + "\nhw 6", healed + write, "", "1 restored, passes"},
		{"An equal record of another producer was sent again", clean + newLeader + stopped + "\nhw 5", clean + newLeader + "batch key=a value=1 ts=100", "", "1 restored, passes"},
		{"The retry was committed", committed + stopped + " txn\nhw 5", committed, "", "passes"},
		{"It is committed later", clean + newLeader + stopped + " txn\nhw 5", committed, "", "passes"},
	})
}

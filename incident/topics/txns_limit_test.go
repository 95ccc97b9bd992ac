package topics

import (
	"strings"
	"testing"
)

func TestTransactionsPastTheLimit(t *testing.T) {
	const limit = 4
	// Each letter is a transaction of that id. A capital marks its newest one.
	for written, want := range map[string]string{"ABCDEFGH": "ABCDEFGH", "aaaA": "aaaA", "BaaaaA": "BaaA", "BCDEFaaA": "BCDEFaaA", "abaBCaA": "aBCaA"} {
		c := &transactionCollector{b: &transactionBuilder{l: &TransactionLog{}}, newest: map[string]int{}}
		for _, letter := range written {
			id := strings.ToLower(string(letter))
			c.newest[id] = len(c.list)
			c.list = append(c.list, LoggedTransaction{TransactionalID: id, ProducerID: int64(letter)})
			if c.isTooLong(limit) {
				c.shorten()
				if c.isTooLong(limit) || c.list[c.newest[id]].ProducerID != int64(letter) {
					t.Errorf("%s: the list is %v after %c", written, c.list, letter)
				}
			}
		}
		kept := ""
		for _, x := range c.list {
			kept += string(rune(x.ProducerID))
		}
		if kept != want || int(c.b.l.Dropped) != len(written)-len(want) {
			t.Errorf("%s: kept %s and dropped %d, want %s", written, kept, c.b.l.Dropped, want)
		}
	}
}

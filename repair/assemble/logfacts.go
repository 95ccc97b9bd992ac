package assemble

import (
	"kafsck/diff"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/replica"
)

// DescribeRevival describes the deleted keys and the transactional records that a less compacted copy would bring back.
// It returns "" if there are none.
func DescribeRevival(r diff.Revival, who string) string {
	var list words.Phrases
	if r.Keys > 0 {
		list.Add(words.Count(r.Keys, "deleted key comes", "deleted keys come") + " back")
	} else if r.Unsure {
		list.Add("deleted keys may come back")
	}
	if r.Transactions > 0 {
		list.Add("records of " + words.Transactions(r.Transactions) + " come back without their markers")
	}
	if len(list) == 0 {
		return ""
	}
	return who + " is less compacted, so if its batches are used, " + words.List(list)
}

// ActiveBase returns the base offset of the newest segment, which is never cleaned.
func ActiveBase(l *replica.Log) int64 { return lists.Last(l.Segments).BaseOffset }

package topics

import (
	"slices"
	"sort"

	"kafsck/internal/lists"
)

// commitKey identifies a position. Its fields are indexes into commitStore.clusters and names.
type commitKey struct {
	cluster, group, topic uint32
	partition             int32
}

// commitRow is a commit in little memory, without a pointer. Keys, metadata, files and
// transactions are shared.
type commitRow struct {
	key, meta, file, id    uint32
	txn                    uint32 // index into commitStore.txns, 0 none
	epoch, recordEpoch     int32
	deleted, authoritative bool
	position               bool // the newest effective commit of its key; thinning leaves it
	offset                 int64
	commitMs, expireMs     int64
	recordOffset, atMs     int64
}

// same reports whether two rows are the same record, in different copies.
func (r *commitRow) same(o *commitRow) bool {
	return r.recordOffset == o.recordOffset && r.key == o.key && r.offset == o.offset && r.epoch == o.epoch && r.commitMs == o.commitMs && r.deleted == o.deleted
}

// rowChunk is the number of rows in a block.
const rowChunk = 1 << 10

// rowList is a list that grows without being copied; rows never move.
type rowList struct {
	chunks [][]commitRow // all but the last are full
	n      int
}

func (l *rowList) at(i int) *commitRow { return &l.chunks[i/rowChunk][i%rowChunk] }

func (l *rowList) add(r commitRow) {
	if l.n%rowChunk == 0 {
		var c []commitRow
		if l.n > 0 {
			c = make([]commitRow, 0, rowChunk)
		}
		l.chunks = append(l.chunks, c)
	}
	last := lists.LastOrNil(l.chunks)
	*last = append(*last, r)
	l.n++
}

// without returns the list without the rows for which drop is true. If there are none, it returns the same list.
func (l *rowList) without(drop func(r *commitRow) bool) rowList {
	first := 0
	for first < l.n && !drop(l.at(first)) {
		first++
	}
	if first == l.n {
		return *l
	}
	var out rowList
	for i := range l.n {
		if r := l.at(i); i < first || i > first && !drop(r) {
			out.add(*r)
		}
	}
	return out
}

// sorted returns the list sorted by record offset. Rows from an intact log are in that order already.
func (l *rowList) sorted() rowList {
	inOrder := true
	for i := 1; i < l.n && inOrder; i++ {
		inOrder = l.at(i-1).recordOffset <= l.at(i).recordOffset
	}
	if inOrder {
		return *l
	}
	rows := slices.Concat(l.chunks...)
	lists.SortStableBy(rows, func(r commitRow) int64 { return r.recordOffset })
	return rowList{slices.Collect(slices.Chunk(rows, rowChunk)), l.n}
}

// contains looks for the same record in rows sorted by record offset.
func (l *rowList) contains(r *commitRow) bool {
	i := sort.Search(l.n, func(i int) bool { return l.at(i).recordOffset >= r.recordOffset })
	for ; i < l.n && l.at(i).recordOffset == r.recordOffset; i++ {
		if l.at(i).same(r) {
			return true
		}
	}
	return false
}

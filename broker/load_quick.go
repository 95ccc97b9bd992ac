package broker

import "kafsck/logdir"

// unreadAt returns the range that a quick read skipped at a position of a .log, if it ends no later than end.
// The load assumes that such a range is intact, and continues after it.
func (l *loader) unreadAt(f *modelFile, position, end int64) *logdir.UnreadRange {
	if len(l.unread) == 0 || f.src == nil || f.off != 0 {
		return nil
	}
	for i, u := range l.unread[f.src.Name] {
		if u.Position <= position && position < u.End() && u.End() <= min(end, f.held) {
			return &l.unread[f.src.Name][i]
		}
	}
	return nil
}

// forgetOpenTransactions closes every open transaction, because its marker may lie in bytes that were skipped.
func (ps *producerState) forgetOpenTransactions() {
	for _, id := range ps.ongoing {
		if p, ok := ps.producers[id]; ok {
			p.txnFirst = noTxn
			ps.producers[id] = p
		}
	}
	clear(ps.ongoing)
}

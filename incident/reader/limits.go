package reader

import (
	"kafsck/incident/model"
	"kafsck/logdir"
	"kafsck/replica"
)

// limitsReached names the checks of a log that did not fit in the memory budget.
func limitsReached(l *replica.Log) (out []logdir.PathError) {
	if l.State != replica.Live && l.State != replica.Future {
		return nil
	}
	for _, s := range l.Skipped {
		out = append(out, model.NotChecked(s.Path, s.Why))
	}
	if l.Txns != nil && l.Txns.Overflow {
		out = append(out, model.NotChecked(l.Partition.Dir, "too many transactions are open at once to track them all"))
	}
	return out
}

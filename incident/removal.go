package incident

import (
	"kafsck/incident/model"
	"kafsck/replica"
)

// EstimateRecords counts a copy's data records in a range of offsets. Offsets that were not read count as records.
func EstimateRecords(c *model.Copy, from, to int64) (n int64, exact bool, err error) {
	return model.EstimateRecords(c, replica.Span{From: from, To: to})
}

package statistics

import (
	"encoding/csv"
	"io"
	"math"
	"strconv"

	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/records/stats"
	"kafsck/report/jsonline"
)

// fitsCSV reports whether a spreadsheet and a terminal leave a text as it is, once it has passed visible.TextCell.
func fitsCSV(b []byte) bool {
	text := string(b)
	return visible.Escape(text) == text && !visible.HasInnerFormula(text)
}

// WriteCSV writes a row for each group, or without groups for each topic.
func (st Style) WriteCSV(w io.Writer, r *stats.Result) error {
	out := csv.NewWriter(w)
	write := func(cells ...string) { _ = out.Write(cells) } // Error reports a failure.
	if r.By == nil {
		writeTopics(write, r)
	} else {
		st.writeGroups(write, r)
	}
	out.Flush()
	return out.Error()
}

func (st Style) writeGroups(write func(...string), r *stats.Result) {
	share := func(part, whole int64) string { return strconv.FormatFloat(ratio(part, whole), 'f', 6, 64) }
	write("group", "format", "records", "share", "bytes", "bytesShare")
	for g := range r.Groups(math.MaxInt) {
		d := st.datumOfGroup(r.By, g.Value, fitsCSV)
		write(visible.TextCell(d.text), d.format,
			strconv.FormatInt(g.Records, 10), share(g.Records, r.Total.Records), strconv.FormatInt(g.Bytes, 10), share(g.Bytes, r.Total.Bytes))
	}
}

func writeTopics(write func(...string), r *stats.Result) {
	write("topic", "partitions", "records", "bytes", "keyBytes", "valueBytes", "headerBytes", "distinctKeys", "nullKeys", "tombstones",
		"batches", "storedBytes", "uncompressedBytes", "committedRecords", "abortedRecords", "openRecords", "unknownOutcomeRecords", "damagedRecords",
		"distinctKeysEstimated", "firstTimestamp", "lastTimestamp")
	for _, s := range r.Topics {
		numbers := words.Each([]int64{int64(len(s.Partitions)), s.Records, s.Bytes, s.KeyBytes, s.ValueBytes, s.HeaderBytes, s.DistinctKeys, s.NullKeys, s.Tombstones,
			s.Batches.Count, s.Batches.StoredBytes, s.Batches.PlainBytes, s.Committed, s.Aborted, s.Open, s.Undecided, s.Damaged})
		row := append([]string{visible.TextCell(visible.Escape(s.Topic))}, numbers...)
		row = append(row, strconv.FormatBool(s.KeysEstimated))
		for _, ms := range []int64{s.FirstMs, s.LastMs} {
			cell := ""
			if text, _ := jsonline.Timestamp(ms); text != nil {
				cell = *text
			}
			row = append(row, cell)
		}
		write(row...)
	}
}

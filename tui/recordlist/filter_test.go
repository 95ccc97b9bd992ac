package recordlist

import (
	"strings"
	"testing"
	"time"
)

func TestFilterQuery(t *testing.T) {
	near := time.Date(2026, 12, 25, 8, 0, 0, 0, time.UTC).UnixMilli()
	for typed, want := range map[string]string{
		"transaction == aborted":     `where transactionState == "aborted" && controlType == nil`,
		"Transaction!=marker":        `where !(controlType != nil)`,
		"offset>=1,000 epoch = 2":    `where offset >= 1000 && epoch == 2`,
		"size > 1KiB && key == k7":   `where recordBytes > 1024 && key == "k7"`,
		"size>1&&key==null":          `where recordBytes > 1 && key == nil`,
		"key == 0x00c8":              `where key == 0x00c8`,
		`value == "a offset > 3"`:    `where value == "a offset > 3"`,
		"value != two words":         `where value != "two words"`,
		"partition == t-0 brokers=3": `where partition == "t-0" && broker == 3`,
		"time > 08:33":               `where time > "2026-12-25 08:33:59.999Z"`,
		"time < Dec 24 08:33:01":     `where time < "2026-12-24 08:33:01.000Z"`,
		"time == 08:33:01":           `where time >= "2026-12-25 08:33:01.000Z" && time <= "2026-12-25 08:33:01.999Z"`,

		"producerId == 1":               `where producerId == 1`,
		"magic == 1 size > 1KiB":        `where magic == 1 && recordBytes > 1024`,
		"codec == lz4":                  `where codec == "lz4"`,
		`metadata.type == "X"`:          `where metadata.type == "X"`,
		"epoch == 1 || producerId == 2": `where epoch == 1 || producerId == 2`,
		"producerId in 1..3":            `where producerId in 1..3`,
		`value contains "a"`:            `where value contains "a"`,

		"magic=1":         `with "magic=1"`,
		"transactional":   `with "transactional"`,
		"value for money": `with "value for money"`,
		"=offset == 3":    `where offset == 3`,
		"size=large":      `with "size=large"`,
		"colour == red":   `with "colour == red"`,
		"the offset > 3":  `with "the offset > 3"`,
		"keyword":         `with "keyword"`,

		"transaction == gone":     "transaction: expected committed",
		"transaction > open":      "transaction: use == or !=",
		"offset >":                "offset: type a value",
		"brokers == 1, 3":         "brokers: give the id of one broker",
		"time >= soon":            `time: "soon" is not a time`,
		"size > 1KiB || key == k": "size: to use ||",
		"producerId ==":           "producerId: type a value",
	} {
		q, err := filterQuery(typed, near)
		if (err == nil && q.phrase() != want) || (err != nil && !strings.HasPrefix(err.Error(), want)) {
			t.Errorf("%s: got %s, %v; want %s", typed, q.phrase(), err, want)
		}
	}
}

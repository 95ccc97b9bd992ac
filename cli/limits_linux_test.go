package cli

import (
	"encoding/binary"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/batch"
	"kafsck/internal/logtest"
)

func TestLimitsAreNamedUnderACapOnMemory(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	log := func(partition string, records ...logtest.Record) {
		write(t, filepath.Join(dir, partition, logtest.LogName(0)), string(logtest.Batch{Records: records}.Encode()))
	}
	log("plain-0", logtest.Values("\x00\x00\x00\x00\x01")...)
	log("headers-0", logtest.Record{Headers: make([]logtest.Header, batch.MaxHeaders+1)})
	var ids []logtest.Record
	for i := range 130_000 { // The limit is 125,000 with a quarter of the memory.
		key := fmt.Sprintf("\x00\x00\x00\x06%06d", i)
		value := binary.BigEndian.AppendUint64([]byte{0, 0}, uint64(i))
		ids = append(ids, logtest.Record{Key: []byte(key), Value: append(value, make([]byte, 2+4+1+4+8+8)...)})
	}
	log("__transaction_state-0", ids...)
	write(t, filepath.Join(dir, "deep.json"), strings.Repeat(`{"a":`, 3_000_000))
	schema := `{"type":"record","name":"R0","fields":[]}`
	for i := range 60 {
		schema = fmt.Sprintf(`{"type":"record","name":"R%d","fields":[{"name":"a","type":%s},{"name":"b","type":"R%d"}]}`, i+1, schema, i)
	}
	write(t, filepath.Join(dir, "schemas/1.avsc"), schema)
	for _, c := range []struct {
		args string
		code int
		says string
	}{
		{"--saved deep.json plain-0", 64, "limit of 10,000 levels"},
		{"--applied deep.json plain-0", 64, "limit of 10,000 levels"},
		{"grep '" + strings.Repeat(`\w{1000}`, 100) + "' plain-0", 64, "limit of 5,000"},
		{"dump --records --value-format schema --schemas schemas plain-0", 0, "limit of 64 KiB"},
		{"export headers-0", 2, "limit of 1,048,576 headers"},
		{"txns --memory 64MiB __transaction_state-0", 0, "OK"},
	} {
		code, out, errs := shellIn(t, dir, "ulimit -d 524288 && "+Program(t)+" "+c.args)
		if said := strings.Join(strings.Fields(out+errs), " "); code != c.code || !strings.Contains(said, c.says) {
			t.Errorf("%.40s: exit code %d: %.600s", c.args, code, said)
		}
	}
}

package endtoend

import (
	"encoding/binary"
	"fmt"
	"os"
	"testing"

	"kafsck/internal/logtest"
)

// Broker 1 stops with an unreplicated batch, which its producer sends again to broker 2. Broker 1 is then elected uncleanly.
func TestALossAfterAResentBatchIsCounted(t *testing.T) {
	t.Setenv("KAFSCK_QUICK_PROBE_BYTES", "1")
	stage := t.TempDir()
	for id, from := range map[int]int64{1: 500, 2: 499} {
		epoch := int32(3 - id)
		longLog{to: 1000}.write(t, stage, id)
		var data, index []byte
		for n := range int64(1000) {
			b := logtest.Batch{BaseOffset: 2 * n, Producer: &logtest.Producer{ID: 1, Sequence: int32(2 * n)}}
			if n >= from {
				b.Epoch = epoch
			}
			if n >= 500 {
				b.Producer = &logtest.Producer{ID: int64(1 + id), Sequence: int32(2 * (n - 500))}
			}
			r := logtest.Record{Timestamp: batchTime(n).UnixMilli(), Value: fmt.Append(nil, b.Producer)}
			b.Records = []logtest.Record{r, r}
			if n > 0 {
				index = binary.BigEndian.AppendUint32(index, uint32(2*n+1))
				index = binary.BigEndian.AppendUint32(index, uint32(len(data)))
			}
			data = append(data, b.Encode()...)
		}
		dir := fmt.Sprintf("%s/broker-%d/t-0/", stage, id)
		write(t, dir+"leader-epoch-checkpoint", fmt.Appendf(nil, "0\n2\n0 0\n%d %d\n", epoch, 2*from))
		write(t, dir+"00000000000000000000.index", index)
		os.Chtimes(write(t, dir+logtest.LogName(0), data), batchTime(1000), batchTime(1000))
	}
	kafsck(t, "loss", "--leader", "t-0=1", collectAll(t, stage, leastDetail["quick"]...)).want(t, 1, "about 1,000")
}

//go:build broker

package retention

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"kafsck/format/checkpoint"
	"kafsck/internal/logtest"
	"kafsck/segment"
)

const (
	hour = time.Hour
	day  = 24 * hour
)

func ago(d time.Duration) int64 { return time.Now().Add(-d).UnixMilli() }

// piece describes a segment with one record in each batch.
type piece struct {
	stamps   []int64 // of the batches
	modified int64
	// producer makes the first batch part of a transaction that never ends.
	producer *logtest.Producer
}

// aged describes segments of ten batches that were written so long ago.
func aged(ages ...time.Duration) (list []piece) {
	for _, age := range ages {
		list = append(list, piece{stamps: slices.Repeat([]int64{ago(age)}, 10), modified: ago(age)})
	}
	return list
}

// written is a log that a test has put in the place of a topic's empty one.
type written struct {
	*node
	topic, dir    string
	bases         []int64
	logStart, end int64
}

// write replaces the log of a topic on the stopped node, with all of it committed and flushed. Its records
// share three keys, and each has the given size.
func (n *node) write(topic string, size int, pieces []piece) *written {
	w := &written{node: n, topic: topic, dir: n.partitionDir(topic)}
	old, _ := filepath.Glob(filepath.Join(w.dir, "0*"))
	for _, file := range old {
		must(n.T, os.Remove(file))
	}
	for i, p := range pieces {
		w.bases = append(w.bases, w.end)
		var log, index, timeIndex bytes.Buffer
		for j, stamp := range p.stamps {
			b := logtest.Batch{BaseOffset: w.end, Records: []logtest.Record{{Timestamp: stamp, Key: fmt.Append(nil, w.end%3), Value: make([]byte, size)}}}
			if j == 0 && p.producer != nil {
				b.Producer, b.Transactional = p.producer, true
			}
			log.Write(b.Encode())
			w.end++
		}
		must(n.T, segment.WriteIndexes(n.Context(), bytes.NewReader(log.Bytes()), int64(log.Len()), w.bases[i], segment.DefaultIndexInterval, &index, &timeIndex))
		for extension, content := range map[string][]byte{".log": log.Bytes(), ".index": index.Bytes(), ".timeindex": timeIndex.Bytes()} {
			must(n.T, os.WriteFile(w.file(i, extension), content, 0o644))
		}
		w.date(i, p.modified)
	}
	must(n.T, os.WriteFile(filepath.Join(w.dir, "leader-epoch-checkpoint"), []byte("0\n1\n0 0\n"), 0o644))
	w.checkpoint("replication", w.end)
	w.checkpoint("recovery-point", w.end)
	return w
}

func (w *written) file(i int, extension string) string {
	return filepath.Join(w.dir, fmt.Sprintf("%020d%s", w.bases[i], extension))
}

func (w *written) date(i int, ms int64) {
	must(w.T, os.Chtimes(w.file(i, ".log"), time.Time{}, time.UnixMilli(ms)))
}

func (w *written) checkpoints(kind string) (path string, file *checkpoint.OffsetFile) {
	path = filepath.Join(filepath.Dir(w.dir), kind+"-offset-checkpoint")
	text, err := os.ReadFile(path)
	if !os.IsNotExist(err) {
		must(w.T, err)
	}
	return path, checkpoint.ParseOffsets(text)
}

// checkpoint sets the log's line in one of the disk's offset checkpoints.
func (w *written) checkpoint(kind string, offset int64) {
	path, file := w.checkpoints(kind)
	lines := []string{fmt.Sprintf("%s 0 %d\n", w.topic, offset)}
	for _, e := range file.Entries {
		if e.Topic != w.topic {
			lines = append(lines, fmt.Sprintf("%s %d %d\n", e.Topic, e.Partition, e.Offset))
		}
	}
	must(w.T, os.WriteFile(path, fmt.Appendf(nil, "0\n%d\n%s", len(lines), strings.Join(lines, "")), 0o644))
}

// gone lists the written segments whose .log no longer exists, by their position in the log.
func (w *written) gone() (list []int) {
	for i := range w.bases {
		if _, err := os.Stat(w.file(i, ".log")); os.IsNotExist(err) {
			list = append(list, i)
		}
	}
	return list
}

// size adds up the .log files that the directory has now.
func (w *written) size() (n int64) {
	logs, _ := filepath.Glob(filepath.Join(w.dir, "*.log"))
	for _, name := range logs {
		if info, err := os.Stat(name); err == nil {
			n += info.Size()
		}
	}
	return n
}

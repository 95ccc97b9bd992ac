package zkstate_test

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"kafsck/broker/zkstate"
	"kafsck/format/zookeeper"
	"kafsck/internal/rofs"
)

const (
	million             = 1_000_000
	topics, perTopic    = 1_000, 50
	snapshotZxid, batch = million, 10_000
)

// writeShared writes a snapshot of a million nodes and a log of a million later transactions. Kafka has
// 50,000 partitions and every second transaction. The rest belongs to another application.
func writeShared(dir string) error {
	snapshot, err := os.Create(filepath.Join(dir, fmt.Sprintf("snapshot.%x", snapshotZxid)))
	if err != nil {
		return err
	}
	defer snapshot.Close()
	partitionPath := func(i int) string {
		return fmt.Sprintf("/brokers/topics/topic-%d/partitions/%d", i/perTopic, i%perTopic)
	}
	err = writeSnapshot(snapshot, func(yield func(node) bool) {
		count := int64(0)
		add := func(path, data string) {
			count++
			yield(node{path, data, count, count, 0})
		}
		for _, path := range []string{"", "/zookeeper", "/zookeeper/quota", "/brokers", "/brokers/ids", "/brokers/topics", "/app"} {
			add(path, "")
		}
		assignment := `"0":[1,2,3]`
		for n := 1; n < perTopic; n++ {
			assignment += fmt.Sprintf(`,"%d":[1,2,3]`, n)
		}
		for i := range topics * perTopic {
			if topic := fmt.Sprintf("/brokers/topics/topic-%d", i/perTopic); i%perTopic == 0 {
				add(topic, `{"version":2,"partitions":{`+assignment+"}}")
				add(topic+"/partitions", "")
			}
			add(partitionPath(i), "")
			add(partitionPath(i)+"/state", stateOf(1, 0, "1,2,3"))
		}
		for i := 0; count < million; i++ {
			add(fmt.Sprintf("/app/node-%d", i), fmt.Sprintf("%100d", i))
		}
	})
	if err != nil {
		return err
	}
	log, err := os.Create(filepath.Join(dir, fmt.Sprintf("log.%x", snapshotZxid+1)))
	if err != nil {
		return err
	}
	defer log.Close()
	b := header("ZKLG")
	for i := range million {
		s := set(fmt.Sprintf("/app/node-%d", i/2), fmt.Sprintf("%100d", i), 1)
		if partition, version := i/2%(topics*perTopic), 1+i/2/(topics*perTopic); i%2 == 0 {
			s = set(partitionPath(partition)+"/state", stateOf(1+version%3, version*100+partition%97, "1,2,3"), int32(version))
		}
		if b = s.appendTo(b, int64(snapshotZxid+1+i)); (i+1)%batch == 0 {
			_, writeErr := log.Write(b)
			b, err = b[:0], errors.Join(err, writeErr)
		}
	}
	return err
}

// BenchmarkMillion reports the memory that the process has taken from the system, so run it alone.
// KAFSCK_ZOOKEEPER_DIR names a directory in which to keep the files, to compare with ZooKeeper's loader.
func BenchmarkMillion(b *testing.B) {
	path := cmp.Or(os.Getenv("KAFSCK_ZOOKEEPER_DIR"), b.TempDir())
	if err := writeShared(path); err != nil {
		b.Fatal(err)
	}
	fsys, err := rofs.Dir(path)
	if err != nil {
		b.Fatal(err)
	}
	defer rofs.Close(fsys)
	var dir zookeeper.Dir
	for _, name := range []string{fmt.Sprintf("snapshot.%x", snapshotZxid), fmt.Sprintf("log.%x", snapshotZxid+1)} {
		info, err := fsys.Lstat(name)
		if err != nil {
			b.Fatal(err)
		}
		dir.Files = append(dir.Files, zookeeper.File{Name: name, Size: info.Size(), Open: func() (rofs.File, error) { return fsys.Open(name) }})
	}
	for b.Loop() {
		c, err := zkstate.Open(zookeeper.Members([]zookeeper.Dir{dir})[0], nil).Read("")
		if err != nil || len(c.State.Partitions) != topics*perTopic || c.State.EndOffset != snapshotZxid+million+1 {
			b.Fatal("the state is incomplete: ", err)
		}
	}
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)
	b.ReportMetric(float64(memory.Sys>>20), "MiB")
}

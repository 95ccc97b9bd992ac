// Package demodata embeds the recorded incident that "kafsck demo" shows: the log
// directories of three brokers after an unclean leader election, as an operator
// would copy them, and the producers' acknowledgement log.
//
//	recording.zip
//	  broker-1/  old leader, down; holds the acknowledged records 100–199
//	  broker-2/  leader after the unclean election; has new records at 100–119
//	  broker-3/  keeps the cluster metadata, hosts no replica
//	  acks.jsonl what the producers were told
//
// README.md says where the files come from. Nothing here is generated or edited:
// a real cluster wrote every byte.
//
// This package knows nothing of Kafka's formats and never touches the disk.
package demodata

import (
	"archive/zip"
	"bytes"
	_ "embed"
	"io/fs"
	"slices"
	"time"

	"github.com/klauspost/compress/zstd"
)

//go:embed recording.zip
var archive []byte

// Acks is the name of the acknowledgement log in Recording.
const Acks = "acks.jsonl"

// Recording returns the files, with their modification times.
func Recording() fs.FS {
	r, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
	if err != nil {
		panic("demodata: the embedded archive: " + err.Error())
	}
	return r
}

// examples is a zip archive that is compressed as a whole, because replicas repeat each other.
//
//go:embed examples.zip.zst
var examples []byte

// Examples are the names of the other recordings that the manual uses.
var Examples = []string{"healthy", "power-cut", "deleted-topic", "recreated-topic", "stranded-groups", "restored"}

// Descriptions says what each of Examples shows.
var Descriptions = map[string]string{
	"healthy":         "a cleanly stopped cluster without a fault",
	"power-cut":       "three brokers that lost power at once, before their start",
	"deleted-topic":   "a deleted topic whose files are still there",
	"recreated-topic": "that cluster after the topic was created again",
	"stranded-groups": "consumer groups after an unclean election",
	"restored":        "a loss, with the receipt of its restore",
}

// Example returns the files of one of Examples.
func Example(name string) (fs.FS, error) {
	decoder, err := zstd.NewReader(nil)
	if err != nil {
		return nil, err
	}
	defer decoder.Close()
	data, err := decoder.DecodeAll(examples, nil)
	if err != nil {
		return nil, err
	}
	all, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return nil, err
	}
	return fs.Sub(all, name)
}

// Date is the day on which the recordings are judged, whatever the clock says. It follows the newest of them.
var Date = time.Date(2027, time.January, 1, 0, 0, 0, 0, time.UTC)

// clusterIDs are the random ids of the recorded clusters. They identify a recording in a copy or a bundle too.
var clusterIDs = []string{
	"6q11gSFhR9al9J2v3qrh5w", // Recording
	"l2tW0R4DSAGucoT95IStHA", // healthy
	"Yje0mOBURPmqHuzuFT37Pg", // power-cut
	"PNzIcnvhRx2JlUczSVMKrQ", // deleted-topic and recreated-topic
	"wqDTETnBQa2lKrRfM2Ck3Q", // stranded-groups
	"EQT7KUv0TUypw1l7I95ZhA", // restored
}

// HasCluster reports whether Recording or an example is from the cluster with this id.
func HasCluster(id string) bool { return slices.Contains(clusterIDs, id) }

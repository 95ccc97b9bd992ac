package cli

import (
	"archive/zip"
	"bytes"
	"encoding/binary"
	"encoding/json"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
)

// This file judges whether the steps have kept every record that a start can destroy. It shares no code with the product,
// and knows nothing of leaders or grades.

// rawBatch is an intact batch in format 2. Equal values are copies of one batch.
type rawBatch struct {
	base, last int64
	epoch      int32
	crc        uint32
	records    int32
	control    bool
}

// rawBatches returns every batch with a valid checksum, also after damage.
func rawBatches(data []byte) (list []rawBatch) {
	const header = 61
	table := crc32.MakeTable(crc32.Castagnoli)
	be := binary.BigEndian
	for len(data) >= header {
		size := 12 + int(be.Uint32(data[8:]))
		fits := data[16] == 2 && size >= header && size <= len(data)
		if !fits || crc32.Checksum(data[21:size], table) != be.Uint32(data[17:]) {
			data = data[1:]
			continue
		}
		base := int64(be.Uint64(data))
		list = append(list, rawBatch{base: base, last: base + int64(be.Uint32(data[23:])), epoch: int32(be.Uint32(data[12:])), crc: be.Uint32(data[17:]),
			records: int32(be.Uint32(data[57:])), control: data[22]&0x20 != 0})
		data = data[size:]
	}
	return list
}

// rawReplica is one partition directory of a topic that is not Kafka's own.
type rawReplica struct {
	dir, partition, topicID string
	// live is false for a directory that Kafka has renamed.
	live bool
	// runs is set if the steps leave its broker running.
	runs    bool
	start   int64
	batches []rawBatch
	has     map[rawBatch]bool
}

var replicaName = regexp.MustCompile(`^([a-z].*-\d+)(\.\w+-(?:delete|stray|future))?$`)

func rawReplicas(t *testing.T, root string) (list []rawReplica) {
	err := filepath.WalkDir(root, func(dir string, e fs.DirEntry, err error) error {
		if err != nil || strings.Contains(e.Name(), "kafsck") && dir != root {
			return fs.SkipDir // a repair's backups
		}
		name := replicaName.FindStringSubmatch(e.Name())
		segments, _ := filepath.Glob(filepath.Join(dir, "0*.log"))
		if name == nil || len(segments) == 0 {
			return nil
		}
		id, _ := os.ReadFile(filepath.Join(dir, "partition.metadata"))
		r := rawReplica{dir: dir, partition: name[1], topicID: string(id), live: name[2] == "", has: map[rawBatch]bool{}}
		r.start, _ = strconv.ParseInt(strings.TrimSuffix(filepath.Base(segments[0]), ".log"), 10, 64)
		for _, segment := range segments {
			r.batches = append(r.batches, rawBatches(sure(os.ReadFile(segment)))...)
		}
		for _, b := range r.batches {
			r.has[b] = true
		}
		list = append(list, r)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return list
}

// covers reports whether a replica has a batch, or has removed it by retention.
func (r *rawReplica) covers(b rawBatch) bool { return b.last < r.start || r.has[b] }

// hasCleaned reports whether the cleaner has removed a batch from an undamaged replica, or some of its records. Newer
// records then supersede them.
func (r *rawReplica) hasCleaned(b rawBatch) bool {
	if !strings.HasPrefix(r.partition, "state-") || r.has[b] { // the only compacted topic of the recordings
		return false
	}
	// The cleaner has left a later batch of that epoch, or nothing at all from before the next epoch.
	at := slices.IndexFunc(r.batches, func(x rawBatch) bool { return x.last >= b.base })
	return at >= 0 && (r.batches[at].epoch == b.epoch || r.batches[at].epoch > b.epoch && r.batches[at].base > b.last)
}

// keptRecords are what the bundles and exports below a folder have.
type keptRecords struct {
	batches  map[rawBatch]bool
	exported map[exportedRecord]bool
	// backups are the batches that repairs have set aside on the brokers.
	backups map[rawBatch]bool
}

type exportedRecord struct {
	Type, Partition string
	Offset          int64
	LeaderEpoch     int32
}

func keptBelow(t *testing.T, folder string) keptRecords {
	k := keptRecords{map[rawBatch]bool{}, map[exportedRecord]bool{}, map[rawBatch]bool{}}
	_ = filepath.WalkDir(folder, func(path string, _ fs.DirEntry, _ error) error { // the folder may not exist
		switch filepath.Ext(path) {
		case ".kafsck":
			k.addBundle(t, sure(os.ReadFile(path)))
		case ".jsonl":
			for line := range bytes.Lines(sure(os.ReadFile(path))) {
				var r exportedRecord
				if json.Unmarshal(line, &r) == nil {
					k.exported[r] = true
				}
			}
		}
		return nil
	})
	return k
}

func (k keptRecords) withBackupsBelow(root string) keptRecords {
	_ = filepath.WalkDir(root, func(path string, e fs.DirEntry, _ error) error { // rawReplicas has read this tree
		if strings.Contains(path[len(root):], ".kafsck-") && strings.Contains(e.Name(), ".log") {
			for _, b := range rawBatches(sure(os.ReadFile(path))) {
				k.backups[b] = true
			}
		}
		return nil
	})
	return k
}

func (k keptRecords) addBundle(t *testing.T, data []byte) {
	archive, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		t.Fatal(err)
	}
	archive.RegisterDecompressor(zstd.ZipMethodWinZip, zstd.ZipDecompressor())
	for _, member := range archive.File {
		if !strings.HasSuffix(member.Name, ".raw") {
			continue
		}
		var raw []byte
		r, err := member.Open()
		if err == nil {
			raw, err = io.ReadAll(r)
		}
		if err != nil {
			t.Fatal(err)
		}
		for _, b := range rawBatches(raw) {
			k.batches[b] = true
		}
	}
}

func (k keptRecords) has(partition string, b rawBatch) bool {
	var exported int32
	for offset := b.base; offset <= b.last; offset++ {
		if k.exported[exportedRecord{"record", partition, offset, b.epoch}] {
			exported++
		}
	}
	return k.batches[b] || exported >= b.records
}

// unkeptBatches returns the batches of the first evidence that are in danger and that the folder lacks, by directory.
// recorded are the replicas before they were damaged.
func unkeptBatches(recorded, first, now []rawReplica, kept keptRecords, starts bool) map[string][]rawBatch {
	unkept := map[string][]rawBatch{}
	for _, old := range first {
		isOther := func(r rawReplica) bool { return r.partition != old.partition || r.topicID != old.topicID }
		replicas := slices.DeleteFunc(slices.Clone(now), isOther)
		undamaged := slices.DeleteFunc(slices.Clone(recorded), isOther)
		for _, b := range old.batches {
			hasRecords := !b.control && b.records > 0 && !slices.ContainsFunc(undamaged, func(r rawReplica) bool { return r.hasCleaned(b) })
			// The checksum does not cover the offset. A batch that has lost it is part of no log, but must not be destroyed.
			misplaced := !slices.ContainsFunc(undamaged, func(r rawReplica) bool { return r.has[b] })
			isKept := kept.has(old.partition, b) || misplaced && kept.backups[b]
			if hasRecords && !survives(b, replicas, starts) && !isKept {
				unkept[old.dir] = append(unkept[old.dir], b)
			}
		}
	}
	return unkept
}

// survives reports whether a batch is safe on the disks. After a start any replica may lead, unless one with the newest
// leader epoch has kept running.
func survives(b rawBatch, replicas []rawReplica, starts bool) bool {
	if !starts && slices.ContainsFunc(replicas, func(r rawReplica) bool { return r.has[b] }) {
		return true
	}
	live := slices.DeleteFunc(slices.Clone(replicas), func(r rawReplica) bool { return !r.live })
	lacking := false
	for _, r := range live {
		newest := !slices.ContainsFunc(live, func(other rawReplica) bool { return other.lastEpoch() > r.lastEpoch() })
		leads := r.runs && newest
		if b.last < r.start || leads && r.covers(b) {
			return true
		}
		lacking = lacking || !r.covers(b)
	}
	return len(live) > 0 && !lacking
}

func (r *rawReplica) lastEpoch() int32 {
	if len(r.batches) == 0 {
		return -1
	}
	return r.batches[len(r.batches)-1].epoch
}

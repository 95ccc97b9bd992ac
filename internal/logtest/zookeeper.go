package logtest

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/adler32"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"testing/fstest"
)

const zooKeeperHeader = 16

func juteString(b []byte, s string) []byte {
	return append(binary.BigEndian.AppendUint32(b, uint32(len(s))), s...)
}

// ZooKeeperOp is the type and the body of a transaction.
type ZooKeeperOp struct {
	kind int32
	body []byte
}

// CreateNode creates a node that everybody may change.
func CreateNode(node, data string, ephemeral bool) ZooKeeperOp {
	const create, allPermissions, noParentVersion = 1, int32(31), int32(-1)
	body := Join(juteString(juteString(nil, node), data), int32(1), allPermissions)
	return ZooKeeperOp{create, Join(juteString(juteString(body, "world"), "anyone"), ephemeral, noParentVersion)}
}

// DeleteNode deletes a node.
func DeleteNode(node string) ZooKeeperOp {
	const remove = 2
	return ZooKeeperOp{remove, juteString(nil, node)}
}

// SetNode gives a node new data and a new version.
func SetNode(node, data string, version int32) ZooKeeperOp {
	const setData = 5
	return ZooKeeperOp{setData, Join(juteString(juteString(nil, node), data), version)}
}

// ZooKeeperOps returns a transaction log that begins at zxid. request is the number of each request within its session.
func ZooKeeperOps(zxid, timeMs int64, request int32, ops ...ZooKeeperOp) []byte {
	const session = int64(1)
	log := []byte("ZKLG\x00\x00\x00\x02\x00\x00\x00\x00\x00\x00\x00\x00")
	for i, op := range ops {
		txn := Join(session, request, zxid+int64(i), timeMs, op.kind, op.body)
		log = append(juteString(Join(log, uint64(adler32.Checksum(txn))), string(txn)), 'B')
	}
	return log
}

// ZooKeeperLog returns a transaction log in which one transaction creates a node.
func ZooKeeperLog(zxid, timeMs int64, node, data string) []byte {
	return ZooKeeperOps(zxid, timeMs, 0, CreateNode(node, data, false))
}

// HarmZooKeeper applies one random fault to the files below any version-2 directory of a tree, and describes it. It replaces
// the entries that it changes, so the tree may share its files with others.
func HarmZooKeeper(random *rand.Rand, tree fstest.MapFS) string {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(tree)), func(name string) bool { return path.Base(path.Dir(name)) != "version-2" })
	if len(names) == 0 {
		return "nothing is left"
	}
	name := names[random.IntN(len(names))]
	if random.IntN(2) == 0 { // most faults matter only in the newest files
		name = newest(names, name)
	}
	old := tree[name]
	data := bytes.Clone(old.Data)
	put := func(name string, data []byte) {
		tree[name] = &fstest.MapFile{Data: data, ModTime: old.ModTime, Mode: 0o644}
	}
	remove := func(gone func(other string) bool) {
		maps.DeleteFunc(tree, func(other string, _ *fstest.MapFile) bool { return sameKind(other, name) && gone(other) })
	}
	if strings.HasSuffix(name, "Epoch") && random.IntN(4) > 0 {
		content := []string{"", "0", "1", "2\n", "3", "2 ", "0x2", "\x00"}[random.IntN(8)]
		name += []string{"", "", "", ".tmp"}[random.IntN(4)]
		put(name, []byte(content))
		return fmt.Sprintf("%s holds %q", name, content)
	}
	pos := random.IntN(len(bytes.TrimRight(data, "\x00")) + 1)
	if random.IntN(5) == 0 {
		pos = min(pos, random.IntN(2*zooKeeperHeader))
	}
	switch random.IntN(11) {
	case 0:
		delete(tree, name)
		return name + " is removed"
	case 1:
		remove(func(string) bool { return true })
		return "all files like " + name + " are removed"
	case 2:
		remove(func(other string) bool { return byZxid(other, name) < 0 })
		return "the files before " + name + " are purged"
	case 3:
		put(name, nil)
		return name + " is empty"
	case 4:
		put(name, data[:pos])
		return fmt.Sprintf("%s is cut at %d", name, pos)
	case 5:
		clear(data[pos:])
		put(name, data)
		return fmt.Sprintf("%s has zeros from %d", name, pos)
	case 6:
		pos -= pos % 512
		clear(data[pos:min(pos+512, len(data))])
		put(name, data)
		return fmt.Sprintf("%s has a sector of zeros at %d", name, pos)
	case 7:
		delete(tree, name)
		put(name+".bak", data[:pos])
		return fmt.Sprintf("%s is cut at %d and renamed to .bak", name, pos)
	case 8:
		put(path.Dir(name)+"/"+strings.Split(path.Base(name), ".")[0]+".300000001", ZooKeeperLog(0x300000001, 0, "/new", "")[:random.IntN(3)*8])
		return "a file like " + name + " was begun"
	}
	if pos < len(data) {
		data[pos] ^= 1 << random.IntN(8)
	}
	put(name, data)
	return fmt.Sprintf("%s has a flipped bit at %d", name, pos)
}

func sameKind(a, b string) bool {
	return path.Dir(a) == path.Dir(b) && path.Base(a)[0] == path.Base(b)[0]
}

// byZxid orders files of one kind. Their hexadecimal numbers have no leading zeros.
func byZxid(a, b string) int {
	if len(a) != len(b) {
		return len(a) - len(b)
	}
	return strings.Compare(a, b)
}

func newest(names []string, like string) string {
	return slices.MaxFunc(slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !sameKind(name, like) }), byZxid)
}

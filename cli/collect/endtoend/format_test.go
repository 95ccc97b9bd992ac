package endtoend

import (
	"archive/zip"
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	"kafsck/format/bundle"
	"kafsck/internal/fixture"
)

// version1 holds bundles of the recording unclean-election in format version 1. Never write them again.
const version1 = "testdata/version-1"

type member struct {
	name string
	data []byte
}

func unpack(file []byte) (members []member) {
	z := must(zip.NewReader(bytes.NewReader(file), int64(len(file))))
	z.RegisterDecompressor(zstd.ZipMethodWinZip, zstd.ZipDecompressor())
	for _, f := range z.File {
		members = append(members, member{f.Name, must(io.ReadAll(must(f.Open())))})
	}
	return members
}

func TestVersion1StillOpens(t *testing.T) {
	stage := filepath.Join(fixture.Unpack(t, "unclean-election"), "stage-b")
	want := kafsck(t, "--json", stage).want(t, 1).lines(conclusions...)
	sameLines(t, "alone", kafsck(t, "--json", version1).want(t, 1).lines(conclusions...), want)
	// Digests and hashes must still equal those that are computed today.
	for _, broker := range []string{"broker-1", "broker-2"} {
		paths := slices.DeleteFunc(must(filepath.Glob(version1+"/*")), func(p string) bool { return strings.Contains(p, broker) })
		sameLines(t, "beside "+broker, kafsck(t, append(paths, "--json", filepath.Join(stage, broker))...).want(t, 1).lines(conclusions...), want)
	}
	acks := filepath.Join(stage, "..", "acks.jsonl")
	sameLines(t, "acks", kafsck(t, "--json", "--acks", acks, version1).lines("loss"), kafsck(t, "--json", "--acks", acks, stage).lines("loss"))
}

func TestSpoiledBundles(t *testing.T) {
	good := must(os.ReadFile(version1 + "/broker-1.kafsck"))
	open := func(data []byte) error {
		_, err := bundle.Open(io.NewSectionReader(bytes.NewReader(data), 0, int64(len(data))), "b")
		return err
	}
	flipped := func(at int) []byte { return slices.Concat(good[:at], []byte{good[at] ^ 4}, good[at+1:]) }
	for at := 0; at < len(good); at += 7 {
		if open(good[:at]) == nil || open(flipped(at)) == nil {
			t.Fatalf("a cut or a flipped bit at %d goes unnoticed", at)
		}
	}
	var newer bytes.Buffer
	header := []byte(`{"format":"kafsck-bundle","version":7,"writer":"9.0"}`)
	stored := append(binary.LittleEndian.AppendUint16([]byte{1, byte(len(header)), 0}, ^uint16(len(header))), header...)
	z := zip.NewWriter(&newer)
	must(z.CreateRaw(&zip.FileHeader{Name: "kafsck-bundle.json", Method: zip.Deflate, CRC32: crc32.ChecksumIEEE(header), CompressedSize64: uint64(len(stored))})).Write(stored)
	z.Close()
	for message, data := range map[string][]byte{
		"is empty": nil, "is truncated": good[:len(good)/2], "SHA-256 does not match": flipped(len(good) / 2),
		"its start was altered": append([]byte("Welcome to broker-1\n"), good...), "version 7, and this kafsck reads up to version 6; use kafsck 9.0": newer.Bytes(),
	} {
		name := write(t, filepath.Join(t.TempDir(), "broker-1.kafsck"), data)
		kafsck(t, name).want(t, 2, message)
		kafsck(t, "ls", filepath.Dir(name), version1+"/broker-2.kafsck").want(t, 2, message)
	}
}

// FuzzBundleEndToEnd replaces one member and makes the checksum right, so that the judges get to see the result.
func FuzzBundleEndToEnd(f *testing.F) {
	good := must(os.ReadFile(version1 + "/broker-1.kafsck"))
	members := unpack(good)[1:]
	for i, m := range members {
		f.Add(uint8(i), m.data)
	}
	name := filepath.Join(f.TempDir(), "broker-1.kafsck")
	f.Fuzz(func(t *testing.T, which uint8, data []byte) {
		var file bytes.Buffer
		w := bundle.NewWriter(&file, bundle.Header{})
		for i, m := range members[:len(members)-1] {
			if i == int(which)%len(members) {
				m.data = data
			}
			w.Add("member", m.data)
		}
		must(w.Close(&must(bundle.Open(io.NewSectionReader(bytes.NewReader(good), 0, int64(len(good))), "b")).Index))
		kafsck(t, write(t, name, file.Bytes()), version1+"/broker-1.detail.kafsck", version1+"/broker-2.kafsck", version1+"/broker-2.detail.kafsck")
	})
}

func TestResume(t *testing.T) {
	stage := fixture.Unpack(t, "unclean-election/stage-b")
	bundles, want := collectAll(t, stage), kafsck(t, "--json", stage).lines(conclusions...)
	name := bundles + "/broker-1.kafsck"
	whole := must(os.ReadFile(name))
	resume := func(size int, flags ...string) result {
		os.Remove(name)
		write(t, name+".partial", whole[:size])
		r := kafsck(t, append(flags, "collect", stage+"/broker-1", "--out", name)...)
		sameLines(t, "resumed", kafsck(t, "--json", bundles).want(t, 1).lines(conclusions...), want)
		return r
	}
	for size := 400; size < len(whole); size += len(whole) / 7 {
		resume(size).want(t, 0, "resuming")
	}
	resume(len(whole) - 100)
	if got, was := len(unpack(must(os.ReadFile(name)))), len(unpack(whole)); got != was+1 {
		t.Errorf("%d members after %d were done: more than the index was written again", got, was)
	}
	resume(len(whole)/2, "--detail=1MiB").want(t, 0, "starting over")
	write(t, stage+"/broker-1/log-start-offset-checkpoint", []byte("0\n0\n"))
	resume(len(whole)/2).want(t, 0, "starting over")

	kafsck(t, "collect", stage+"/broker-1", "--out", name).want(t, 4, "exists")
	write(t, bundles+"/notes.partial", []byte("somebody else's"))
	kafsck(t, "collect", stage+"/broker-1", "--out", bundles+"/notes").want(t, 4, "notes.partial exists")
	kafsck(t, "collect", stage+"/broker-1", "--out", stage+"/broker-1/b.kafsck").want(t, 4, "is inside the input")
}

func TestVerbs(t *testing.T) {
	for _, verb := range []string{"salvage", "txns", "predict start", "predict catchup", "check --level records"} {
		for _, path := range []string{version1, version1 + "/broker-1.kafsck"} {
			kafsck(t, append(strings.Fields(verb), path)...).want(t, 64, "broker-1.kafsck is a bundle", "needs the real files")
		}
	}
	kafsck(t, "export", version1, "--out", t.TempDir()+"/all.jsonl").want(t, 2, "lacks the records of offsets 0–119", "nothing was written")
	kafsck(t, "dump", version1).want(t, 2, "needs the real files")
	kafsck(t, "collect", version1, "--out", "-").want(t, 64, "is already a bundle")
	stage := fixture.Unpack(t, "unclean-election/stage-b")
	bundles := collectAll(t, stage)
	for _, verb := range []string{"ls", "check", "diff", "groups"} {
		kafsck(t, verb, bundles).want(t, kafsck(t, verb, stage).code)
	}
}

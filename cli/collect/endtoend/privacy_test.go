package endtoend

import (
	"bytes"
	"encoding/base64"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kafsck/format/internaltopic"
	"kafsck/format/kraft"
	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
)

func unpacked(t *testing.T, dir string, flags ...string) (all []byte) {
	for _, m := range unpack([]byte(kafsck(t, append([]string{"collect", dir, "--out", "-"}, flags...)...).out)) {
		all = append(all, m.data...)
	}
	return all
}

// Kafka's encodings of short strings and bytes.
func compact(s string) string { return string([]byte{byte(len(s) + 1)}) + s }
func text16(s string) string  { return string([]byte{0, byte(len(s))}) + s }
func bytes32(s string) string { return "\x00\x00" + text16(s) }
func zeros(n int) string      { return strings.Repeat("\x00", n) }

func config(name, value string) string {
	return "\x01\x04\x00\x04" + compact("") + compact(name) + compact(value) + "\x00"
}

// withDamage encodes records, then again with a wrong CRC, as junk, and torn.
func withDamage(codec logtest.Codec, records ...logtest.Record) []byte {
	encode := func(n int, codec logtest.Codec) []byte {
		return logtest.Batch{BaseOffset: int64(n * len(records)), Codec: codec, Records: records}.Encode()
	}
	damaged, torn := encode(1, logtest.None), encode(4, logtest.None)
	damaged[18] ^= 1
	return slices.Concat(encode(0, codec), damaged, encode(2, logtest.None), []byte("SECRET-junk SECRET-junk SECRET-junk"), encode(3, codec), torn[:len(torn)-2])
}

func TestNoSecretsInABundle(t *testing.T) {
	metadata := logtest.Values(
		config("ssl.key.password", "SECRET-password"), config("rsm.config.access.token", "SECRET-plugin"), config("log.cleanup.policy", "KEPT-policy"),
		"\x01\x0b\x00"+compact("KEPT-user")+"\x01"+compact("SECRET-salt")+compact("SECRET-stored")+compact("SECRET-server")+zeros(5),
		"\x01\x0a\x00"+compact("KEPT-owner")+compact("r")+"\x01"+zeros(24)+compact("SECRET-token")+"\x01\x09\x0aSECRET-tag")
	for _, r := range metadata {
		must(kraft.DecodeRecord(r.Value))
	}
	group := func(protocol string) logtest.Record {
		return logtest.Record{Key: []byte("\x00\x02" + text16("g")), Value: []byte(zeros(2) + text16(protocol) + zeros(8) + "\x00\x00\x00\x01" + zeros(10) +
			bytes32(zeros(5)+"\x01"+text16("KEPT-subscribed")+bytes32("SECRET-userdata")+"SECRET-newer") + bytes32(zeros(6)+bytes32("SECRET-assigned")))}
	}
	offsets := []logtest.Record{group("consumer"), group("connect"),
		{Key: []byte("\x00\x01" + text16("KEPT-group") + text16("t") + zeros(4)), Value: []byte("\x00\x03" + zeros(12) + text16("SECRET-commit") + zeros(8))}}
	for _, r := range offsets {
		must(0, internaltopic.ConsumerOffsets.Decode(r.Key, r.Value).Err)
	}
	user := logtest.Record{Key: []byte("SECRET-key"), Value: []byte("SECRET-value"), Headers: []logtest.Header{{Key: "SECRET-header", Value: []byte("SECRET-h")}}}
	metadataLog := withDamage(logtest.None, append(metadata, logtest.Values("\x01\x7f\x00SECRET-unknown")...)...)

	dir, first := t.TempDir(), logtest.LogName(0)
	for name, data := range map[string][]byte{
		"t-0/" + first: withDamage(logtest.None, user), "t-0/" + first + ".deleted": withDamage(logtest.None, user),
		"__consumer_offsets-0/" + first: withDamage(logtest.Gzip, append(offsets, user)...),
		"__cluster_metadata-0/" + first: metadataLog, "bootstrap.checkpoint": metadataLog,
		"__cluster_metadata-0/00000000000000000006-0000000000.checkpoint": metadataLog,
		"meta.properties": []byte("version=1\nnode.id=1\ncluster.id=KEPT-cluster\n# SECRET-comment\nssl.key.password=SECRET-meta\n"),
	} {
		write(t, filepath.Join(dir, name), data)
	}
	for _, name := range []string{"server.properties", ".kafka_cleanshutdown", "replication-offset-checkpoint", "t-0/leader-epoch-checkpoint", "t-0/partition.metadata",
		"t-0/00000000000000000000.index", "t-0/00000000000000000001.snapshot", "t-0/00000000000000000000.txnindex", "__cluster_metadata-0/quorum-state",
		"__cluster_metadata-0/00000000000000000000.index", "__cluster_metadata-0/00000000000000000006-0000000000-1.checkpoint.part"} {
		write(t, filepath.Join(dir, name), []byte("password=SECRET-"+name+"\n"))
	}

	all := unpacked(t, dir)
	if found := regexp.MustCompile(`.{0,40}(SECRET|CRET-).{0,40}`).FindAll(all, 5); found != nil {
		t.Errorf("the bundle holds %q", found)
	}
	for _, kept := range []string{"policy", "user", "owner", "subscribed", "group", "cluster"} {
		if !bytes.Contains(all, []byte("KEPT-"+kept)) {
			t.Errorf("the bundle lacks the %s", kept)
		}
	}
	if all = unpacked(t, dir, "--with-records"); !bytes.Contains(all, user.Value) || bytes.Contains(all, []byte("SECRET-password")) {
		t.Error("--with-records must save records, and still no credentials")
	}
}

func TestNoRecordedCredentialsInABundle(t *testing.T) {
	fixture.SkipUnlessExhaustive(t, "the metadata of every release")
	credential, found := regexp.MustCompile(`"(?:salt|storedKey|serverKey)":"([^"]+)"`), 0
	filepath.WalkDir(fixture.Unpack(t, "metadata"), func(path string, e os.DirEntry, err error) error {
		if e.Name() != "__cluster_metadata-0" || strings.Contains(path, "dump") || found > 12 {
			return err
		}
		dir := filepath.Dir(path)
		dump := kafsck(t, "dump", "--format", "kafka", "--cluster-metadata-decoder", "--files", strings.Join(must(filepath.Glob(path+"/*.log")), ","))
		for _, m := range credential.FindAllStringSubmatch(dump.out, -1) {
			if found++; bytes.Contains(unpacked(t, dir), must(base64.StdEncoding.DecodeString(m[1]))) {
				t.Errorf("%s: the bundle holds %s", dir, m[0])
			}
			// A masked copy must not look like a fork of the original.
			masked := write(t, filepath.Join(t.TempDir(), "b.kafsck"), []byte(kafsck(t, "collect", dir, "--out", "-").out))
			if r := kafsck(t, "history", "--json", dir, masked); regexp.MustCompile(`"forkAt":\d|contradict`).MatchString(r.out) {
				t.Errorf("%s: a fork beside its own bundle", dir)
			}
		}
		return nil
	})
	if found == 0 {
		t.Fatal("the recording has no SCRAM credentials")
	}
}

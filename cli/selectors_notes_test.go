package cli

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
)

// selectingCommands print the selected records as JSON.
var selectingCommands = [][]string{{"dump", "--json", "--records"}, {"grep", "--json", ""}, {"export", "--json"}}

// expectSelection runs each of selectingCommands. Its standard error must have the note, or be empty if that is "".
func expectSelection(t *testing.T, want []int64, note string, args ...string) {
	t.Helper()
	for _, command := range selectingCommands {
		_, out, errs := kafsck(slices.Concat(command, args)...)
		var got []int64
		for _, r := range typedLines[struct{ Offset int64 }](t, out, "record") {
			got = append(got, r.Offset)
		}
		hasNote := strings.Contains(errs, note) && (note != "" || errs == "")
		if !slices.Equal(got, want) || !hasNote {
			t.Errorf("%s %.8q: got the offsets %v, want %v with the note %q: %s", command[0], args, got, want, note, errs)
		}
	}
}

func logOfRecords(t *testing.T, records ...logtest.Record) string {
	return logtest.Dir(t, "topic t-0 ; segment 0 ; raw hex="+hex.EncodeToString(logtest.Batch{Records: records}.Encode()))
}

func TestKeyIsTakenInEveryForm(t *testing.T) {
	const uuid = "123e4567-e89b-12d3-a456-426614174000"
	var records []logtest.Record
	for _, key := range []string{"order-17", `DOM\user`, "M\xfcller", string(binary.BigEndian.AppendUint64(nil, 1234567890123)), "\x00\x00\x00\xc8", "200",
		string(sure(hex.DecodeString(strings.ReplaceAll(uuid, "-", "")))), "21"} {
		records = append(records, logtest.Record{Key: []byte(key)})
	}
	dir := logOfRecords(t, append(records, logtest.Record{})...)
	for key, want := range map[string]struct {
		offsets []int64
		note    string
	}{
		"order-17":      {[]int64{0}, ""},
		`"order-17"`:    {[]int64{0}, "without its quotes"},
		`DOM\user`:      {[]int64{1}, ""},
		`DOM\\user`:     {[]int64{1}, "escapes"},
		`M\xfcller`:     {[]int64{2}, "escapes"},
		"1234567890123": {[]int64{3}, "as a Long"},
		"0x000000c8":    {[]int64{4}, ""},
		"200":           {[]int64{4, 5}, "as an Integer, and also as text"},
		uuid:            {[]int64{6}, "UUID"},
		"12849":         {nil, "--key 0x3231"},
		"null":          {nil, "key == nil"},
	} {
		expectSelection(t, want.offsets, want.note, "--key", key, dir)
	}
	many := []string{dir}
	for i := range 2000 {
		many = append(many, fmt.Sprint("--key=order-", i))
	}
	expectSelection(t, []int64{0}, "", many...)
	expectProse(t, "dump --key absent", dir, 0, "--key absent", "!--where")
}

func TestTimesAreReadAsMeantOrExplained(t *testing.T) {
	const july3Ms, hourMs = 1783036800000, 3600000
	var records []logtest.Record
	for hour := range int64(24) {
		records = append(records, logtest.Record{Timestamp: july3Ms + hour*hourMs})
	}
	dir := logOfRecords(t, records...)
	expectSelection(t, offsetRange(7, 14), "", "--times", "09:00..15:00 CEST", dir)
	expectSelection(t, []int64{19}, "begins a time zone", "--times", "2026-07-03T09:00-10:00", dir)
	expectSelection(t, nil, "09:00..15:00", "--times", "0900..1500", dir)
	expectSelection(t, []int64{0}, "", "--times", "0900..1500", logOfRecords(t, logtest.Record{Timestamp: 1000}))
}

func TestSelectionsReportZerosBetweenOtherTimes(t *testing.T) {
	var content []byte
	for offset, ms := range []int64{10, 14, 11, 15, 12} {
		encoded := logtest.Batch{BaseOffset: int64(offset), Records: []logtest.Record{{Timestamp: ms}}}.Encode()
		if offset == 2 {
			clear(encoded)
		}
		content = append(content, encoded...)
	}
	dir := logtest.Dir(t, "topic t-0 ; segment 0 ; raw hex="+hex.EncodeToString(content))
	expectSelection(t, []int64{0, 4}, "could not", "--times", "..13ms", dir)
}

func TestLastShowsTheCurrentLogBesideAnEarlierCopy(t *testing.T) {
	disks := fixture.Unpack(t, "new-folder/newfolder/kafka")
	for _, command := range selectingCommands {
		out := runWith(t, []int{0}, slices.Concat(command, []string{"--last", "1", "--topic", "events", disks})...)
		if got := typedLines[struct{ Offset int64 }](t, out, "record"); !slices.Contains(got, struct{ Offset int64 }{7}) {
			t.Errorf("%s: got %v, want offset 7 among them", command[0], got)
		}
	}
}

func TestLostRecordsOfAFolderAreShownOnce(t *testing.T) {
	folder := inFolder(t, fixture.Unpack(t, "unclean-election/stage-b"))
	for _, command := range selectingCommands {
		out := runWith(t, []int{0}, slices.Concat(command, []string{"--lost", folder})...)
		if got := len(ofType(t, out, "record")); got != 100 {
			t.Errorf("%s: got %d records, want 100", command[0], got)
		}
	}
}

func TestNamedSegmentsAreExportedAsNamed(t *testing.T) {
	for logDir, partition := range map[string]string{"cleaner-swap/stage-b/broker-1": "compact-swap-0", "epoch-history/stage-a/broker-2": "epochs-trimmed-0"} {
		segments := glob(t, fixture.Unpack(t, logDir), partition, "*.log")
		if got, want := len(exportedOffsets(t, segments...)), len(readPlainly(segments)); got != want {
			t.Errorf("%s: exported %d records, want %d", partition, got, want)
		}
	}
}

func TestCopiedPartitionIsNotJudgedByItsFolder(t *testing.T) {
	disk := fixture.Unpack(t, "one-broker/single")
	home := t.TempDir()
	dir := linkTree(disk+"/orders-0", filepath.Join(home, "orders-0"))
	write(t, home+"/meta.properties", contentOf(disk+"/meta.properties"))
	write(t, home+"/Documents/tax.pdf", "%PDF")
	for _, verb := range []string{"verdict", "check"} {
		expectProse(t, verb, dir, 0, "!Documents")
	}
}

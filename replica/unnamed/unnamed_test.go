package unnamed_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/logtest"
	"kafsck/logdir"
	"kafsck/replica/unnamed"
)

func TestNames(t *testing.T) {
	topic := func(number int, facts string) string {
		return fmt.Sprintf("topic t-%d id=hF7bEvJ3TEm5wvFBX5mlPw ; segment 0 ; %s\n", number, facts)
	}
	log := func(partition string, base int64) string { return partition + "/" + logtest.LogName(base) }
	const (
		three = "batch records=5 ; segment 5 ; batch records=5 ; segment 10 ; batch records=5 ; hw 15"
		other = "topic t-9 id=hF7bEvJ3TEm5wvFBX5mlPw ; segment 0 ; batch ; hw 1\n"
	)
	for _, row := range []struct {
		rule, disk string
		// lost are moved to lost+found, and numbered from 1. Directories that this leaves without a segment are removed.
		lost, short []string
		want        string
	}{
		{rule: "The only missing directory of a topic has that number", disk: topic(0, "batch records=7 ; hw 5"),
			lost: []string{"t-0"}, want: "1>t-0"},
		{rule: "Not if it ends below the recovery point", disk: topic(0, "batch records=7 ; recovery 9"),
			lost: []string{"t-0"}, want: "1?"},
		{rule: "After a crash, it may end above that", disk: topic(0, "batch records=7 ; recovery 5"),
			lost: []string{"t-0"}, want: "1>t-0"},
		{rule: "After a clean shutdown, it may not", disk: topic(0, "batch records=7 ; recovery 5 ; clean"),
			lost: []string{"t-0"}, want: "1?"},
		{rule: "It then ends exactly there", disk: topic(0, "batch records=7 ; hw 5 ; recovery 7 ; clean"),
			lost: []string{"t-0"}, want: "1>t-0"},
		{rule: "Their ends tell two directories apart", disk: topic(0, "batch records=7 ; hw 7") + topic(1, "batch records=5 ; hw 5"),
			lost: []string{"t-1", "t-0"}, want: "2>t-0 1>t-1"},
		{rule: "Equal ends do not", disk: topic(0, "batch records=5 ; hw 5") + topic(1, "batch records=5 ; hw 5"),
			lost: []string{"t-0", "t-1"}, want: "1? 2?"},
		{rule: "An outdated checkpoint can fit the wrong directory", disk: topic(0, "batch records=7 ; hw 5") + topic(1, "batch records=9 ; hw 7"),
			lost: []string{"t-0", "t-1"}, want: "1? 2?"},
		{rule: "After a crash, the recovery points are where segments begin",
			disk: topic(0, "batch records=4 ; segment 4 ; batch records=9 ; recovery 4") + topic(1, "batch records=6 ; segment 6 ; batch records=9 ; recovery 6"),
			lost: []string{"t-1", "t-0"}, want: "2>t-0 1>t-1"},
		{rule: "Segments without a directory are joined", disk: topic(0, three),
			lost: []string{log("t-0", 10), log("t-0", 0), log("t-0", 5)}, want: "2>t-0/0 3>t-0/5 1>t-0/10"},
		{rule: "Compaction may have left gaps between them", disk: topic(0, "batch records=2 ; segment 5 ; batch base=5 ; hw 6"),
			lost: []string{log("t-0", 0), log("t-0", 5)}, want: "1>t-0/0 2>t-0/5"},
		{rule: "A segment that fits no checkpoint may be of any topic", disk: topic(0, "batch records=5 ; hw 9"),
			lost: []string{log("t-0", 0)}, want: "1?"},
		{rule: "The segments of two partitions go by their ends", disk: topic(0, three) + topic(1, "batch records=7 ; hw 7"),
			lost: []string{log("t-0", 0), log("t-1", 0), log("t-0", 5), log("t-0", 10)}, want: "1>t-0/0 3>t-0/5 4>t-0/10 2>t-1/0"},
		{rule: "A segment fills the gap that it fits", disk: topic(0, three),
			lost: []string{log("t-0", 5)}, short: []string{"t-0"}, want: "1>t-0/5"},
		{rule: "So does the last one", disk: topic(0, three),
			lost: []string{log("t-0", 10)}, short: []string{"t-0"}, want: "1>t-0/10"},
		{rule: "Not if another log has the same gap", disk: topic(0, three) + topic(1, three),
			lost: []string{log("t-0", 5), log("t-1", 5)}, short: []string{"t-0", "t-1"}, want: "1? 2?"},
		{rule: "A meta.properties goes back alone", disk: topic(0, three),
			lost: []string{"meta.properties"}, want: "1>meta.properties"},
		{rule: "The folder is not read for a broker that lacks nothing", disk: topic(0, three) + "topic u-0 dir=u-0.0123456789abcdef0123456789abcdef-delete ; segment 0 ; batch\n",
			lost: []string{"u-0.0123456789abcdef0123456789abcdef-delete"}},
	} {
		t.Run(row.rule, func(t *testing.T) {
			mount := logtest.Dir(t, "broker 1 dir=data version=0\n"+other+row.disk)
			lose(t, mount, row.lost...)
			c, err := logdir.Discover([]string{filepath.Join(mount, "data")}, logdir.Options{})
			must(t, err)
			defer c.Close()
			d := c.LogDirs()[0]
			if got := describe(unnamed.Find([]unnamed.Place{{Dir: d, Path: d.HostPath, Short: row.short}})); got != row.want {
				t.Errorf("got %q, want %q", got, row.want)
			}
		})
	}
}

func TestAnEntireLogDirectory(t *testing.T) {
	mount := logtest.Dir(t, "broker 1 dir=lost+found/131/kafka ; topic t-0 ; segment 0 ; batch")
	folders := unnamed.Find([]unnamed.Place{{Path: mount}})
	if got := describe(folders); got != "131/kafka>" || !folders[0].Logs[0].IsLogDir || folders[0].LogDir != "" {
		t.Errorf("got %q of %+v", got, folders)
	}
}

func lose(t *testing.T, mount string, paths ...string) {
	must(t, os.Mkdir(filepath.Join(mount, "lost+found"), 0o700))
	for i, path := range paths {
		from := filepath.Join(mount, "data", path)
		must(t, os.Rename(from, filepath.Join(mount, "lost+found", fmt.Sprint("#", i+1))))
		if left, _ := filepath.Glob(filepath.Join(filepath.Dir(from), "*.log")); len(left) == 0 && filepath.Ext(from) == ".log" {
			must(t, os.RemoveAll(filepath.Dir(from)))
		}
	}
}

// describe gives "1>t-0/5" for an entry that becomes a segment, and "1?" for one without a name.
func describe(folders []unnamed.Folder) string {
	var list []string
	for _, f := range folders {
		for _, l := range f.Logs {
			for _, m := range l.Moves {
				to := m.To
				var base int64
				if _, err := fmt.Sscanf(filepath.Base(to), "%20d.log", &base); err == nil {
					to = fmt.Sprint(filepath.Dir(to), "/", base)
				}
				list = append(list, m.From+">"+to)
			}
			if len(l.Moves) == 0 {
				list = append(list, strings.Join(l.Entries, "+")+"?")
			}
		}
	}
	return strings.ReplaceAll(strings.Join(list, " "), "#", "")
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

//go:build broker

package nodestart

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func rewrite(t *testing.T, file string, change func([]byte) []byte) {
	b, err := os.ReadFile(file)
	must(t, err)
	must(t, os.WriteFile(file, change(b), 0o644))
}

func appendZeros(b []byte) []byte { return append(b, make([]byte, 100)...) }

// TestLiveKnownDamage confirms on a real node the consequences that findings state.
func TestLiveKnownDamage(t *testing.T) {
	const segment, fails = "/first-0/00000000000000000000", -1
	r := newRig(t)
	r.failureWait = 120 // these nodes exit; none hangs
	flipEpoch := func(last bool) func(*testing.T, []string) {
		return func(t *testing.T, dirs []string) {
			rewrite(t, dirs[0]+segment+".log", func(b []byte) []byte {
				starts, at := batchStarts(b), 0
				if last {
					at = starts[len(starts)-1]
				}
				b[at+15] ^= 16
				return b
			})
		}
	}
	for _, c := range []struct {
		name, shape string
		end         int64 // up to which first-0 is served; it has 40 records
		damage      func(t *testing.T, logDirs []string)
	}{
		{"zero tail after a clean stop", "plain", fails, func(t *testing.T, dirs []string) { rewrite(t, dirs[0]+segment+".log", appendZeros) }},
		{"malformed recovery points", "plain", fails, func(t *testing.T, dirs []string) {
			rewrite(t, dirs[0]+"/recovery-point-offset-checkpoint", appendZeros)
		}},
		{"malformed cleaner offsets", "plain", fails, func(t *testing.T, dirs []string) { rewrite(t, dirs[0]+"/cleaner-offset-checkpoint", appendZeros) }},
		{"epoch of the first batch", "plain", 40, flipEpoch(false)},
		{"epoch of the last batch", "plain", 40, flipEpoch(true)},
		{"indexed torn batch after a clean stop", "plain", 0, func(t *testing.T, dirs []string) {
			rewrite(t, dirs[0]+segment+".log", func(b []byte) []byte {
				starts := batchStarts(b)
				must(t, os.WriteFile(dirs[0]+segment+".index", binary.BigEndian.AppendUint32([]byte{0, 0, 0, 39}, uint32(starts[len(starts)-1])), 0o644))
				return b[:len(b)-5]
			})
		}},
		{"two disks with one id", "trimmed", fails, func(t *testing.T, dirs []string) {
			for _, dir := range dirs {
				rewrite(t, dir+"/meta.properties", func(b []byte) []byte {
					return regexp.MustCompile("directory.id=.*").ReplaceAll(b, []byte("directory.id=b3RoZXItaWQtMDAwMDAwMQ"))
				})
			}
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			node := r.copy(t, c.shape)
			c.damage(t, node.logDirs(1))
			r.expectDamage(t, node)
			got := r.compare(t, node)
			if strings.HasPrefix(got.Failure, "not up after") {
				t.Fatal("a timeout confirms nothing")
			}
			if (got.Failure != "") != (c.end == fails) || c.end != fails && got.Served["first-0"] != c.end {
				t.Errorf("want the log end %d", c.end)
			}
		})
	}
	t.Run("leftovers and no high watermarks", func(t *testing.T) {
		node := r.copy(t, "plain")
		dir := node.logDirs(1)[0]
		must(t, os.Remove(dir+"/replication-offset-checkpoint"))
		for _, suffix := range []string{".log.bak", ".log.deleted"} {
			must(t, os.WriteFile(dir+segment+suffix, []byte("x"), 0o644))
		}
		got := r.compare(t, node)
		left, err := filepath.Glob(dir + segment + ".log.*")
		must(t, err)
		if got.Served["first-0"] != 40 || len(left) != 1 || filepath.Ext(left[0]) != ".bak" {
			t.Errorf("want all records served and only the .bak left, but %v are", left)
		}
	})
}

package cli

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"kafsck/internal/exit"
	"kafsck/internal/fixture"
	"kafsck/internal/sweep"
)

// TestStepsLeadToTheRepair adds to a recorded power cut some of the faults that come with one, and follows the steps
// up to the first start. By then each replica must reach as far as the longest intact copy did, and no checkpoint
// may be left that takes a log directory offline.
func TestStepsLeadToTheRepair(t *testing.T) {
	t.Parallel()
	for _, seed := range sweep.Seeds(t, 1, fixture.Size(1, 6)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			stages := []string{"recovery-power-loss/power", "copier-power-cut/stopped"}
			c := cutCluster{t, fixture.Unpack(t, stages[seed%2]), rand.New(rand.NewPCG(seed, 0))}
			dead := c.addFaults()
			longest := map[string]int64{}
			for _, dir := range c.replicas("*") {
				longest[filepath.Base(dir)] = max(longest[filepath.Base(dir)], readStored(t, dir).end())
			}
			c.followSteps("kafsck --stopped "+[]string{"", "--quick "}[c.random.IntN(2)]+filepath.Base(c.dir), dead)
			for _, dir := range c.replicas("*") {
				if end, want := readStored(t, dir).end(), longest[filepath.Base(dir)]; end < want {
					t.Errorf("%s ends at %d, but a disk had it up to %d", dir, end, want)
				}
				for _, file := range append(glob(t, dir, "*-checkpoint"), glob(t, filepath.Dir(dir), "*-checkpoint")...) {
					if strings.HasPrefix(fileText(t, file), "\x00") {
						t.Fatalf("%s still has zeros", file)
					}
				}
			}
		})
	}
}

// cutCluster is a folder with the brokers' directories after a power cut.
type cutCluster struct {
	*testing.T
	dir    string
	random *rand.Rand
}

// replicas returns the partition directories of the brokers whose ids match a pattern, without the metadata log.
func (c cutCluster) replicas(broker string) (dirs []string) {
	broker = "broker-" + broker
	for _, file := range append(glob(c.T, c.dir, broker, "*", "partition.metadata"), glob(c.T, c.dir, broker, "d?", "*", "partition.metadata")...) {
		if !strings.Contains(file, "__cluster_metadata") && !strings.Contains(file, ".kafsck-") {
			dirs = append(dirs, filepath.Dir(file))
		}
	}
	return dirs
}

func (c cutCluster) oneOf(list []string) string { return list[c.random.IntN(len(list))] }

// overwrite changes a file's content and keeps its time.
func (c cutCluster) overwrite(path string, change func(old []byte) []byte) {
	info, err := os.Stat(path)
	if err == nil {
		write(c.T, path, string(change([]byte(fileText(c.T, path)))))
		err = os.Chtimes(path, info.ModTime(), info.ModTime())
	}
	if err != nil {
		c.Fatal(err)
	}
}

// addFaults returns the id of the broker whose disk it has removed, or -1.
func (c cutCluster) addFaults() (dead int) {
	const page = 4096
	var ids []string
	for _, node := range glob(c.T, c.dir, "broker-*") {
		ids = append(ids, strings.TrimPrefix(filepath.Base(node), "broker-"))
	}
	happens := func(fault string, chance float64) bool {
		if c.random.Float64() >= chance {
			return false
		}
		c.Log("fault:", fault)
		return true
	}
	zeros := func(old []byte) []byte { return make([]byte, len(old)) }
	if happens("zero pages", 0.45) { // the file system kept the length of each log, but not its last page
		for _, dir := range c.replicas(c.oneOf(ids)) {
			c.overwrite(slices.Max(glob(c.T, dir, "*.log")), func(old []byte) []byte {
				if kept := (len(old) - 1) / page * page; kept > 0 {
					return append(old[:kept], make([]byte, len(old)-kept+c.random.IntN(5000))...)
				}
				return old
			})
		}
	}
	if happens("an empty or zeroed offset checkpoint", 0.45) {
		name := c.oneOf([]string{"replication", "recovery-point"}) + "-offset-checkpoint"
		c.overwrite(filepath.Join(filepath.Dir(c.oneOf(c.replicas("*"))), name), func(old []byte) []byte { return make([]byte, len(old)*c.random.IntN(2)) })
	}
	if happens("a zeroed epoch file", 0.45) {
		c.overwrite(filepath.Join(c.oneOf(c.replicas("*")), "leader-epoch-checkpoint"), zeros)
	}
	if happens("random bytes in an index", 0.45) {
		c.overwrite(slices.Max(glob(c.T, c.oneOf(c.replicas("*")), "*.index")), func([]byte) (junk []byte) {
			for range 64 {
				junk = append(junk, byte(c.random.Uint32()))
			}
			return junk
		})
	}
	if !happens("a dead disk", 0.2) {
		return -1
	}
	id := c.oneOf(ids)
	dead, err := strconv.Atoi(id)
	if err == nil {
		err = os.RemoveAll(filepath.Join(c.dir, "broker-"+id))
	}
	if err != nil {
		c.Fatal(err)
	}
	return dead
}

var resultFlag = regexp.MustCompile(` --(out|patches) \S+`)

// followSteps runs a command, and then the first action that each command prints, until that is a start.
// The copies stand for the brokers' disks, so it applies a plan in place.
func (c cutCluster) followSteps(command string, dead int) {
	for range 8 {
		code, out, errs := shellIn(c.T, filepath.Dir(c.dir), command+" --json")
		steps := slices.DeleteFunc(printedSteps(c.T, out), func(s printedStep) bool { return s.Kind == "keep-stopped" })
		if c.Log(command); code >= int(exit.Refused) || len(steps) == 0 {
			c.Fatalf("exit code %d, %d steps\n%s", code, len(steps), errs)
		}
		switch next := steps[0]; {
		case next.Kind == "start":
			return
		case next.Kind == "add-input" && slices.Contains(next.Brokers, dead):
			command += fmt.Sprint(" --dead ", dead)
		case next.Command == "" || !next.Continues:
			c.Fatalf("this step does not lead on to a start: %+v", next)
		case next.Kind == "repair":
			command = resultFlag.ReplaceAllString(next.Command, " --in-place")
		default:
			command = next.Command
		}
	}
	c.Fatal("the steps do not come to a start")
}

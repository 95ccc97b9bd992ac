// Package plantest lets the table tests of the planners draw replicas, and the logs that a plan makes of them, in
// one line each. The first replica is on broker 1, the second on broker 2, and so on. Its partition is t-0.
//
//	0-9 10        batches with these offsets
//	e2            the batches after it have leader epoch 2; at first it is 0
//	| or |30      a new segment, named after its first batch or after offset 30
//	0-9!          the batch fails its CRC
//	0-9~          the end of the batch was not written
//	0-9*          the batch has other records than usual
//	0-9^7         the header of the batch claims epoch 7
//	0-9(txn,pid=7) 10(commit,pid=7)   further arguments for logtest's batch or marker
//	zeros junk    bytes that are not batches
//	hw=20 recovery=20 logstart=5 cleaner=20   lines of the offset checkpoints
//	epochs=0:0,2:20   the epoch checkpoint; by default it matches the batches
//	clean         the broker was shut down cleanly
//	leader        the user names this broker as the leader
//	[topic u-0]   any other fact in the language of logtest
//
// In a result, 10-19<2 is a batch that comes from broker 2, and 30+ is one that the plan generates.
package plantest

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/internal/logtest"
	"kafsck/internal/rofs"
	"kafsck/logdir"
)

// TopicID is the id of topic t.
const TopicID = "hF7bEvJ3TEm5wvFBX5mlPw"

// Disks are the log directories of some brokers, in memory. A test may change Files before it calls Open.
type Disks struct {
	Files   fstest.MapFS
	leaders map[string]int32
}

var (
	token = regexp.MustCompile(`\[[^\]]*\]|\S+`)
	batch = regexp.MustCompile(`^(\d+)(?:-(\d+))?(?:\((.*)\))?([!~*]*)(?:\^(\d+))?$`)
)

// Draw builds one broker for each drawing.
func Draw(t testing.TB, replicas ...string) *Disks {
	t.Helper()
	d := &Disks{leaders: map[string]int32{}}
	var spec []string
	for i, drawing := range replicas {
		r := &replica{next: true}
		r.say("broker %d ; topic t-0 id=%s", i+1, TopicID)
		for _, word := range token.FindAllString(drawing, -1) {
			if word == "leader" {
				d.leaders["t-0"] = int32(i + 1)
			} else {
				r.add(word)
			}
		}
		r.endPartition()
		spec = append(spec, r.facts...)
	}
	d.Files = logtest.FS(t, strings.Join(spec, "\n"))
	return d
}

// replica translates a drawing into the language of logtest.
type replica struct {
	facts   []string
	next    bool // the next batch begins a segment
	batches int  // in the segment
	epoch   string
	epochs  []string // the lines that Kafka would have written for the batches
	listed  bool     // the drawing gives the epoch checkpoint
}

func (r *replica) say(format string, args ...any) {
	r.facts = append(r.facts, fmt.Sprintf(format, args...))
}

func (r *replica) segment(base string) {
	r.say("segment %s", base)
	r.next, r.batches = false, 0
}

func (r *replica) endPartition() {
	if !r.listed && len(r.epochs) > 0 {
		r.say("epochs %s", strings.Join(r.epochs, " "))
	}
	*r = replica{facts: r.facts, next: true}
}

func (r *replica) add(word string) {
	name, value, _ := strings.Cut(word, "=")
	switch {
	case batch.MatchString(word):
		r.addBatch(batch.FindStringSubmatch(word))
	case word == "|":
		r.next = true
	case word[0] == '|':
		r.segment(word[1:])
	case word[0] == '[':
		if strings.HasPrefix(word, "[topic") {
			r.endPartition()
		}
		r.say("%s", word[1:len(word)-1])
	case word == "zeros":
		r.say("raw zeros=300")
	case word == "junk":
		r.say("raw text=%s", strings.Repeat("junk", 50))
	case name == "epochs":
		r.listed = true
		r.say("epochs %s", strings.ReplaceAll(value, ",", " "))
	case word[0] == 'e':
		r.epoch = word[1:]
	default:
		r.say("%s %s", name, value)
	}
}

func (r *replica) addBatch(m []string) {
	base, arguments, faults, claimed := m[1], strings.ReplaceAll(strings.ReplaceAll(m[3], ",", " "), "+", ","), m[4], m[5]
	if r.next {
		r.segment(base)
	}
	epoch := cmp.Or(r.epoch, "0")
	if n := len(r.epochs); n == 0 || !strings.HasPrefix(r.epochs[n-1], epoch+":") {
		r.epochs = append(r.epochs, epoch+":"+base)
	}
	first, _ := strconv.Atoi(base)
	last, _ := strconv.Atoi(cmp.Or(m[2], base))
	if !strings.Contains(arguments, "value=") {
		arguments += fmt.Sprintf(" value=%c%s-%%d", 'v'+strings.Count(faults, "*"), epoch)
	}
	if strings.HasPrefix(arguments, "commit") || strings.HasPrefix(arguments, "abort") {
		r.say("marker %s base=%s epoch=%s", strings.ReplaceAll(m[3], ",", " "), base, epoch)
	} else {
		r.say("batch base=%s records=%d lastdelta=%d epoch=%s %s", base, last-first+1, last-first, epoch, arguments)
	}
	if strings.Contains(faults, "!") {
		r.say("damage batch=%d field=maxtimestamp flip=0", r.batches)
	}
	if strings.Contains(faults, "~") {
		r.say("torn bytes=5")
	}
	if claimed != "" {
		r.say("damage batch=%d field=epoch set=%s", r.batches, claimed)
	}
	r.batches++
}

// Open reads the disks as kafsck repair plan does.
func (d *Disks) Open(t testing.TB) *incident.Incident {
	t.Helper()
	c, err := logdir.DiscoverFS(rofs.FromFS(d.Files), "disks", logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return incident.Open(c, incident.Options{Leaders: d.leaders, Files: true, Tell: true, Compare: true, Transactions: true})
}

// Partition returns the partition of that name.
func Partition(t testing.TB, inc *incident.Incident, name string) *model.Partition {
	t.Helper()
	for p := range inc.Partitions(t.Context()) {
		if p.Name == name {
			return p
		}
	}
	t.Fatalf("there is no partition %s", name)
	return nil
}

package main

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"kafsck/internal/historytest"
)

// status is what an operator can find out about a cluster without kafsck.
type status struct {
	NowMs        int64
	ControllerUp bool
	Brokers      []brokerStatus
	Partitions   []partitionStatus
}

type brokerStatus struct {
	ID      int
	Up      bool
	LogDirs []string
	// Failure is the error that ended its last run, and BrokenFile the file that this error names. Both may be "".
	Failure, BrokenFile string
}

type partitionStatus struct {
	Topic    string
	Leader   int // -1 if it has none
	Replicas []int
}

// cluster is the simulated cluster that a worker's Java process keeps alive.
type cluster struct {
	status
	w     *worker
	disks string
}

// open plays a script in place of the previous cluster, with its disks in the new folder disks.
func (w *worker) open(script []string, disks string) (*cluster, error) {
	if err := w.askKafka(request{Verb: "close"}, new(bool)); err != nil {
		return nil, err
	}
	if err := os.RemoveAll(disks); err != nil {
		return nil, err
	}
	c := &cluster{w: w, disks: disks}
	// Nobody looks at the disks before the controller has noticed a dead broker.
	events := append(slices.DeleteFunc(slices.Clone(script), isForJudge), "wait 12")
	return c, w.askKafka(request{Verb: "open", Dir: disks, BeginningMs: beginningOf(script), Script: events}, &c.status)
}

func (c *cluster) play(events ...string) error {
	if len(events) == 0 {
		return nil
	}
	return c.w.askKafka(request{Verb: "play", Script: events}, &c.status)
}

// writeFiles must be called before anything reads the disks.
func (c *cluster) writeFiles() error {
	return c.w.askKafka(request{Verb: "write"}, new(bool))
}

func (c *cluster) truth() (truth historytest.Truth, err error) {
	err = c.w.askKafka(request{Verb: "truth"}, &truth)
	return truth, err
}

// read needs a leader.
func (c *cluster) read(topic string) (reading historytest.Reading, err error) {
	err = c.w.askKafka(request{Verb: "read", Topic: topic}, &reading)
	return reading, err
}

func (c *cluster) broker(id int) brokerStatus { return c.Brokers[id-1] }

// isBroker tells the brokers of a script from the controller, and from the broker of the remote tier's metadata.
func (c *cluster) isBroker(id int) bool { return 1 <= id && id <= len(c.Brokers) }

func (c *cluster) partition(topic string) (partitionStatus, bool) {
	at := slices.IndexFunc(c.Partitions, func(p partitionStatus) bool { return p.Topic == topic })
	if at < 0 {
		return partitionStatus{}, false
	}
	return c.Partitions[at], true
}

func (c *cluster) down() (ids []int) {
	for _, b := range c.Brokers {
		if !b.Up {
			ids = append(ids, b.ID)
		}
	}
	return ids
}

func (c *cluster) isDown(id int) bool { return !c.isBroker(id) || !c.broker(id).Up }

func (c *cluster) areAllDown() bool { return len(c.down()) == len(c.Brokers) }

// cure deals with the file that has stopped a start.
type cure func(b brokerStatus) error

// deleteFile is the usual cure.
func deleteFile(b brokerStatus) error { return os.Remove(b.BrokenFile) }

// mostCures is more than a broker has files that can stop its start.
const mostCures = 16

// start starts a broker until it runs, or fails without naming a file.
func (c *cluster) start(id int, cure cure) error {
	for range mostCures {
		if err := c.play(fmt.Sprint("start ", id)); err != nil {
			return err
		}
		b := c.broker(id)
		if b.Up || b.BrokenFile == "" {
			return nil
		}
		if err := cure(b); err != nil {
			return err
		}
	}
	return fmt.Errorf("broker %d still fails after %d cures: %s", id, mostCures, c.broker(id).Failure)
}

func joinIDs(ids []int) string {
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(ids), "[]"), " ", ",")
}

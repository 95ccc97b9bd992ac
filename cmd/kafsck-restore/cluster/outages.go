package cluster

import (
	"maps"
	"slices"
	"sync"
	"time"
)

// Outages records the parts of a cluster that a run is waiting for, or had to do without. Each wait is spent once in a
// run, however many requests meet the same outage.
type Outages struct {
	mu           sync.Mutex
	awaited      map[string]bool
	electionsEnd time.Time
	leaderless   map[string]bool
	coordinators map[string]error // by the coordinators' topic
}

func newOutages() *Outages {
	return &Outages{awaited: map[string]bool{}, leaderless: map[string]bool{}, coordinators: map[string]error{}}
}

// Awaited describes what the run is waiting for at the moment.
func (o *Outages) Awaited() []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Sorted(maps.Keys(o.awaited))
}

// await adds a description to Awaited, until done is called.
func (o *Outages) await(what string) (done func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.awaited[what] = true
	return func() {
		o.mu.Lock()
		defer o.mu.Unlock()
		delete(o.awaited, what)
	}
}

// electionDeadline returns the end of a wait that begins with the first call.
func (o *Outages) electionDeadline(wait time.Duration) time.Time {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.electionsEnd.IsZero() {
		o.electionsEnd = time.Now().Add(wait)
	}
	return o.electionsEnd
}

// Leaderless names the partitions for which a request has failed because they had no leader.
func (o *Outages) Leaderless() []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Sorted(maps.Keys(o.leaderless))
}

func (o *Outages) noteLeaderless(partition string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.leaderless[partition] = true
}

// OfGroups says why a list of groups was incomplete, or is nil.
func (o *Outages) OfGroups() error { return o.ofCoordinators(offsetsTopic) }

// OfTransactions says why a list of transactions was incomplete, or is nil.
func (o *Outages) OfTransactions() error { return o.ofCoordinators(transactionsTopic) }

func (o *Outages) ofCoordinators(topic string) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.coordinators[topic]
}

func (o *Outages) noteCoordinators(topic string, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.coordinators[topic] = err
}

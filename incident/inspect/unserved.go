package inspect

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/words"
)

// UnservedDirs gathers Partition.Unserved, so that one finding covers all partitions.
type UnservedDirs struct {
	mu    sync.Mutex
	byDir map[string]model.UnservedDir // the browser may judge a partition twice
}

// Add stores the directories of one partition.
func (u *UnservedDirs) Add(list []model.UnservedDir) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, d := range list {
		if u.byDir == nil {
			u.byDir = map[string]model.UnservedDir{}
		}
		u.byDir[d.Dir] = d
	}
}

// List returns the directories by topic and partition, the fullest copy of each first.
func (u *UnservedDirs) List() []model.UnservedDir {
	u.mu.Lock()
	defer u.mu.Unlock()
	return slices.SortedFunc(maps.Values(u.byDir), func(a, b model.UnservedDir) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.TopicID, b.TopicID), cmp.Compare(b.Records, a.Records), cmp.Compare(a.Dir, b.Dir))
	})
}

// unservedTotal counts each partition once.
type unservedTotal struct {
	topics     []string
	partitions int
	records    int64
	uncounted  bool
}

func (t *unservedTotal) add(d model.UnservedDir) {
	if n := len(t.topics); n == 0 || t.topics[n-1] != d.Topic {
		t.topics = append(t.topics, d.Topic)
	}
	t.partitions++
	t.records += d.Records
	t.uncounted = t.uncounted || d.Records == 0
}

func (t *unservedTotal) String() string {
	partitions := words.Partitions(t.partitions)
	if t.records == 0 {
		return partitions
	}
	return words.When(t.uncounted, "at least ") + words.Records(t.records) + " in " + partitions
}

// Findings returns the finding about all directories, if there are any. Its headline counts users' records.
func (u *UnservedDirs) Findings() []finding.Finding {
	list := u.List()
	if len(list) == 0 {
		return nil
	}
	const code, named = finding.TopicsSetAside, 6
	f := finding.Finding{Code: code, Severity: finding.Damage, At: check.Subject{Broker: list[0].Broker}.At(""), Next: check.Next(code)}
	var users, internal unservedTotal
	byTopic := map[string]*unservedTotal{}
	for i, d := range list {
		f.Places = append(f.Places, finding.InFile(d.Dir))
		if d.Broker != f.At.Broker {
			f.At.Broker = ""
		}
		if i > 0 && d.Topic == list[i-1].Topic && d.Partition == list[i-1].Partition && d.TopicID == list[i-1].TopicID {
			continue
		}
		f.Count++
		byTopic[d.Topic] = cmp.Or(byTopic[d.Topic], &unservedTotal{})
		byTopic[d.Topic].add(d)
		if strings.HasPrefix(d.Topic, "__") {
			internal.add(d)
		} else {
			users.add(d)
		}
	}
	if users.partitions == 0 {
		users, internal = internal, unservedTotal{}
	}
	f.Records = users.records
	f.Summary = fmt.Sprintf("-stray directories have %s that no broker serves (%s%s). The cluster metadata shows no deletion of %s", &users,
		words.Named("topic", users.topics, named), words.Prefixed("; also ", words.Some(internal.topics, named)), words.Plural(len(byTopic), "this topic", "these topics"))
	if len(users.topics) > named {
		for _, topic := range slices.Concat(users.topics, internal.topics) {
			f.AddClaim("%s: %s", topic, byTopic[topic])
		}
	}
	return []finding.Finding{f}
}

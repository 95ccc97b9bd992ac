package incident_test

import (
	"bytes"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"kafsck/diff"
	"kafsck/format/serverlog"
	"kafsck/incident"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/fixture"
	"kafsck/internal/rofs"
	"kafsck/internal/sweep"
	"kafsck/logdir"
	"kafsck/replica"
)

// recordedIncidents lists the stages of each recording in the order of time.
var recordedIncidents = []struct {
	name, acks string
	stages     []string
}{
	{"unclean-election", "acks.jsonl", []string{"stage-a", "stage-b", "stage-c"}},
	{"unclean-three-replicas", "acks.jsonl", []string{"stage-a", "stage-b"}},
	{"zk-unclean-election", "acks.jsonl", []string{"stage-a", "stage-b", "stage-c"}},
	{"kraft39-unclean-election", "acks.jsonl", []string{"stage-a", "stage-b", "stage-c"}},
	{"kip279-silent-fork", "acks.jsonl", []string{"stage-a", "stage-b", "stage-c", "stage-d"}},
	{"hw-truncation-loss", "acks.jsonl", []string{"stage-a", "stage-a2", "stage-b", "stage-c", "stage-d"}},
	{"hw-truncation-none", "acks.jsonl", []string{"stage-a", "stage-a2", "stage-b", "stage-c", "stage-d"}},
	{"hw-truncation-oldformat", "acks.jsonl", []string{"stage-a", "stage-a2", "stage-b", "stage-c", "stage-d"}},
	{"divergence", "acks.jsonl", []string{"stage-a", "stage-a2", "stage-b", "stage-c"}},
	{"below-hw-clean", "acks.jsonl", []string{"stage-a", "stage-b", "stage-c"}},
	{"replica-rebuild", "acks.jsonl", []string{"stage-a", "stage-b", "stage-c"}},
	{"epoch-history", "acks.jsonl", []string{"stage-a", "stage-b", "stage-c"}},
	{"static-unclean", "", []string{"copies"}},
	{"busy", "acks.jsonl", []string{"incident", "healed"}},
	{"hot-copies", "", []string{"fork"}},
	{"busy-elections", "", []string{"cleaned-by-successor"}},
	{"busy-elections", "", []string{"older-tail-elected"}},
	{"busy-elections", "", []string{"own-tail-cleaned"}},
	{"busy-elections", "", []string{"rejoined"}},
	{"busy-elections", "", []string{"two-forks"}},
	{"recovery-power-loss", "truth-at-power/acks.jsonl", []string{"power", "power-restarted"}},
	{"recovery-unclean-election", "truth/acks-incident.jsonl", []string{"offline", "incident", "option-b"}},
	{"recovery-compacted", "truth/acks.jsonl", []string{"incident", "fresh1"}},
}

// TestLossLaws gives kafsck every subset of the disks and side inputs of every recorded incident, intact and
// with one batch damaged, and holds its losses against the records that were ever written:
//
//   - No offset is counted more often than records are gone from it. So nothing is counted twice, and no
//     lower bound exceeds the truth.
//   - Adding a disk or a side input takes no loss away, unless the added disk has that very record or shows
//     that a producer sent it again. In a compacted log, a later lost value of its key may take its place. What a
//     damaged leader lacks may become undetermined, because an in-sync replica that was not given may have it.
//
// The seed chooses the partitions of large recordings and the damage. Without KAFSCK_EXHAUSTIVE it also
// chooses one stage of every other recording, and one set of side inputs.
func TestLossLaws(t *testing.T) {
	seed := sweep.Seeds(t, 1, 1)[0]
	for i, r := range recordedIncidents {
		if i%fixture.Size(2, 1) != 0 {
			continue
		}
		t.Run(r.name+"/"+r.stages[0], func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(seed, uint64(i)))
			tree := fixture.Tree(t, r.name)
			l := &lawCase{match: choosePartitions(random, below(tree, r.stages[0])), written: map[string]map[int64][]writtenRecord{}}
			l.readSideInputs(t, r.name, tree, r.acks)
			chosen := random.IntN(len(r.stages))
			for k, stage := range r.stages {
				disks := below(tree, stage)
				l.remember(t, disks)
				if k != chosen && !fixture.Exhaustive() {
					continue
				}
				sides := []int{0, 1, 2, 3}
				if !fixture.Exhaustive() {
					sides = []int{random.IntN(4)}
				}
				l.check(t, fmt.Sprintf("KAFSCK_SEED=%d %s", seed, stage), disks, sides)
				damaged, where := l.damage(t, random, disks)
				l.check(t, fmt.Sprintf("KAFSCK_SEED=%d %s, %s", seed, stage, where), damaged, sides)
			}
		})
	}
}

type writtenRecord struct {
	key, value string
	timestamp  int64
	acked      bool // it is known only from the acknowledgements, which have no key or time
}

type lawCase struct {
	match   func(topic string, partition int32) bool
	acks    *commitment.AckLog
	logs    []*serverlog.File
	written map[string]map[int64][]writtenRecord // by partition and offset
	// onDisk has the records of the current stage before any damage, by partition, node and offset.
	onDisk map[string]map[string]map[int64]writtenRecord
}

// choosePartitions selects two partitions of a recording.
func choosePartitions(random *rand.Rand, disks fstest.MapFS) func(string, int32) bool {
	found := map[string]bool{}
	for file, f := range disks {
		if dir := path.Base(path.Dir(file)); path.Ext(file) == ".log" && len(f.Data) > 0 && dir != "__cluster_metadata-0" {
			found[dir] = true
		}
	}
	names := slices.Sorted(maps.Keys(found))
	random.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	names = names[:min(len(names), 2)]
	return func(topic string, partition int32) bool {
		return slices.Contains(names, fmt.Sprintf("%s-%d", topic, partition))
	}
}

func (l *lawCase) readSideInputs(t *testing.T, name string, tree fstest.MapFS, acks string) {
	l.logs = serverLogs(t, name)
	for _, file := range slices.Sorted(maps.Keys(tree)) {
		if ok, _ := path.Match("server-*.log", path.Base(file)); ok {
			l.logs = append(l.logs, serverLog(t, file, string(tree[file].Data), -1))
		}
	}
	if acks != "" {
		var err error
		if l.acks, err = commitment.ReadAcks(bytes.NewReader(tree[acks].Data), acks, false); err != nil {
			t.Fatal(err)
		}
	}
}

func recordsOf(t *testing.T, c *model.Copy) map[int64]writtenRecord {
	out := map[int64]writtenRecord{}
	for r, err := range diff.Records(c.Content(), []replica.Span{{From: 0, To: math.MaxInt64}}) {
		if err != nil {
			t.Fatal(err)
		}
		out[r.Offset] = writtenRecord{key: string(r.Key), value: string(r.Value), timestamp: r.Timestamp}
	}
	return out
}

// remember adds the records on the disks of a stage, and the acknowledged ones, to those known to have existed.
func (l *lawCase) remember(t *testing.T, disks fstest.MapFS) {
	l.onDisk = map[string]map[string]map[int64]writtenRecord{}
	for name, p := range stories(t, incident.Options{Match: l.match}, disks) {
		l.onDisk[name] = map[string]map[int64]writtenRecord{}
		if l.written[name] == nil {
			l.written[name] = map[int64][]writtenRecord{}
		}
		written := l.written[name]
		add := func(offset int64, r writtenRecord) {
			i := slices.IndexFunc(written[offset], r.equals)
			if i < 0 {
				written[offset] = append(written[offset], r)
			} else if !r.acked {
				written[offset][i] = r
			}
		}
		for _, c := range p.Copies {
			node := nodeOf(c.Dir)
			if l.onDisk[name][node] == nil {
				l.onDisk[name][node] = map[int64]writtenRecord{}
			}
			for offset, r := range recordsOf(t, c) {
				add(offset, r)
				l.onDisk[name][node][offset] = r
			}
		}
		if l.acks != nil {
			for _, a := range l.acks.Of(name, 0, math.MaxInt64) {
				add(a.Offset, writtenRecord{value: a.Value, acked: true})
			}
		}
	}
}

func nodeOf(file string) string {
	node, _, _ := strings.Cut(file, "/")
	return node
}

func (r writtenRecord) equals(o writtenRecord) bool {
	return r.value == o.value && (r.acked || o.acked || r.key == o.key && r.timestamp == o.timestamp)
}

// damage flips a bit in the records of one batch, in the later half of a log, where the forks are.
func (l *lawCase) damage(t *testing.T, random *rand.Rand, disks fstest.MapFS) (fstest.MapFS, string) {
	var places []string
	var changes []change
	partitions := stories(t, incident.Options{Match: l.match}, disks)
	for _, name := range slices.Sorted(maps.Keys(partitions)) {
		for _, c := range partitions[name].Live() {
			for b, err := range c.Log.Blocks(c.Log.LogEndOffset/2, math.MaxInt64) {
				if err != nil {
					t.Fatal(err)
				}
				file := c.Log.Segments[b.Segment].Log.Path
				if b.Whole() {
					places = append(places, fmt.Sprintf("offset %d of %s damaged", b.Base, file))
					changes = append(changes, flip(file, int(b.Position+b.Length-3)))
				}
			}
		}
	}
	if len(changes) == 0 {
		return disks, "no batch to damage"
	}
	i := random.IntN(len(changes))
	return with(disks, changes[i], t), places[i]
}

// lawAnswer is what one run says of one partition.
type lawAnswer struct {
	leader model.BrokerRef
	// lacks has, by offset, an entry for each record that the leader lacks, whatever its grade: the node
	// that holds it or on which it is damaged, or "".
	lacks       map[int64][]string
	retried     int64
	isCompacted bool
	// deferred are the undetermined ranges of a damaged leader.
	deferred []model.Undetermined
}

// check runs every subset of the disks with each set of side inputs: bit 1 stands for the acknowledgements,
// bit 2 for the server logs.
func (l *lawCase) check(t *testing.T, title string, disks fstest.MapFS, sides []int) {
	var nodes []string
	for file := range disks {
		if node, _, ok := strings.Cut(file, "/"); ok && !slices.Contains(nodes, node) {
			nodes = append(nodes, node)
		}
	}
	slices.Sort(nodes)
	answers := map[int]map[string]lawAnswer{} // by inputs: the side inputs, and above them a bit for each node
	describe := func(inputs int) string {
		names := append([]string{"acks", "server logs"}, nodes...)
		var given []string
		for i, name := range names {
			if inputs&(1<<i) != 0 {
				given = append(given, name)
			}
		}
		return strings.Join(given, " + ")
	}
	for subset := 1; subset < 1<<len(nodes); subset++ {
		given := maps.Clone(disks)
		maps.DeleteFunc(given, func(file string, _ *fstest.MapFile) bool {
			return subset&(1<<max(slices.Index(nodes, nodeOf(file)), 0)) == 0
		})
		for _, side := range sides {
			opt := incident.Options{Match: l.match}
			if l.acks == nil {
				side &^= 1
			} else if side&1 != 0 {
				opt.Acks = l.acks
			}
			if l.logs == nil {
				side &^= 2
			} else if side&2 != 0 {
				opt.ServerLogs = l.logs
			}
			inputs := subset<<2 | side
			if answers[inputs] != nil {
				continue
			}
			answers[inputs] = map[string]lawAnswer{}
			for name, p := range judgeInputs(t, opt, given) {
				if leader := p.LossBaseline(); leader != nil {
					answer, err := l.withinTheTruth(t, p, leader)
					if answers[inputs][name] = answer; err != nil {
						t.Errorf("%s: %s with %s: %v\n%s", title, name, describe(inputs), err, lossLines(p.Losses, true))
					}
				}
			}
		}
	}
	for inputs, fewer := range answers {
		for bit := range len(nodes) + 2 {
			for name, before := range fewer {
				after, ok := answers[inputs|1<<bit][name]
				if !ok || after.leader != before.leader {
					continue
				}
				if hidden := l.hiddenOffsets(name, before, after, describe(1<<bit)); int64(len(hidden)) > after.retried {
					t.Errorf("%s: %s with %s: adding %s hides the loss of %d records from offset %d on", title, name, describe(inputs), describe(1<<bit), len(hidden), slices.Min(hidden))
				}
			}
		}
	}
}

// withinTheTruth checks that the losses count no offset more often than records are gone from it.
func (l *lawCase) withinTheTruth(t *testing.T, p *model.Partition, leader *model.Copy) (answer lawAnswer, err error) {
	answer = lawAnswer{leader: leader.Broker, lacks: map[int64][]string{}, retried: p.Retried, isCompacted: p.Compacted()}
	if len(leader.Log.Damage(false)) > 0 {
		answer.deferred = p.Undetermined
	}
	kept, counted := recordsOf(t, leader), map[int64]int{}
	for x := range model.Pieces(p.Losses) {
		if x.Records == nil {
			continue
		}
		node := ""
		if len(x.Copies) > 0 {
			node = nodeOf(x.Copies[0].File)
		} else if x.Cause == model.CauseDamage {
			node = nodeOf(leader.Dir)
		}
		emptied := *x.To - *x.From - *x.Records // offsets of a compacted batch that have no record
		for offset := *x.From; offset < *x.To; offset++ {
			if _, had := l.onDisk[p.Name][node][offset]; !had && emptied > 0 {
				emptied--
				continue
			}
			if answer.lacks[offset] = append(answer.lacks[offset], node); !x.Counts() {
				continue
			}
			gone := 0
			for _, r := range l.written[p.Name][offset] {
				if own, ok := kept[offset]; !ok || !own.equals(r) {
					gone++
				}
			}
			// Nobody acknowledges markers and the records of Kafka's own topics, so those on no disk are not known.
			if x.Basis == "trace" && (x.Unclassified || strings.HasPrefix(p.Topic, "__") || l.acks == nil) {
				gone = max(gone, 1)
			}
			if counted[offset]++; counted[offset] > gone && err == nil {
				err = fmt.Errorf("offset %d is counted %d times, and %d records are gone from it", offset, counted[offset], gone)
			}
		}
	}
	return answer, err
}

// hiddenOffsets returns the offsets whose loss disappears with an added input that does not have the record.
func (l *lawCase) hiddenOffsets(partition string, before, after lawAnswer, added string) (hidden []int64) {
	disks := l.onDisk[partition]
	for offset, nodes := range before.lacks {
		theirs, has := disks[added][offset]
		same := has && slices.ContainsFunc(nodes, func(node string) bool { return disks[node][offset] == theirs })
		isDeferred := slices.ContainsFunc(after.deferred, func(u model.Undetermined) bool {
			return u.Unreadable && u.From <= offset && offset < u.To
		})
		if len(after.lacks[offset]) >= len(nodes) || same || isDeferred {
			continue
		}
		if !after.isCompacted || !after.lacksLaterValue(disks[added], offset, disks[nodes[0]][offset].key) {
			hidden = append(hidden, offset)
		}
	}
	return hidden
}

// lacksLaterValue reports whether a disk has a value of a key after an offset, and the answer names that one as lost.
func (a lawAnswer) lacksLaterValue(disk map[int64]writtenRecord, offset int64, key string) bool {
	for later, r := range disk {
		if later > offset && r.key == key && len(a.lacks[later]) > 0 {
			return true
		}
	}
	return false
}

// judgeInputs is stories for inputs that may include the server log of a broker that the disks do not know.
func judgeInputs(t *testing.T, opt incident.Options, tree fstest.MapFS) map[string]*model.Partition {
	c, err := logdir.DiscoverFS(rofs.FromFS(tree), "case", logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	opt.Compare = true
	out := map[string]*model.Partition{}
	for p := range incident.Open(c, opt).Partitions(t.Context()) {
		for _, e := range p.Errors {
			t.Errorf("%s: %v", p.Name, e)
		}
		out[p.Name] = p
	}
	return out
}

package scenario

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"kafsck/incident"
	"kafsck/internal/logtest"
)

const minuteMs = 60_000

// builder turns a scenario into facts for logtest and into the other inputs.
type builder struct {
	t     *testing.T
	opt   *incident.Options
	nowMs int64
	controller

	disks   []string
	moment  string   // the folder of the next replicas, or ""
	broker  string   // the broker of the last "replica", as logtest takes it
	epochs  []string // the leader-epoch-checkpoint of that replica
	written map[record]int64

	commits      []logtest.Record
	acks         []string
	acksComplete bool
	serverLogs   map[int32]string
}

type record struct{ epoch, offset int64 }

func (r record) value() string { return fmt.Sprintf("e%d-%d", r.epoch, r.offset) }

func build(t *testing.T, scenario string, opt *incident.Options) *builder {
	b := &builder{t: t, opt: opt, nowMs: logtest.T0, written: map[record]int64{}, serverLogs: map[int32]string{}}
	b.topicID, _ = base64.RawURLEncoding.DecodeString(firstTopicID)
	for line := range strings.Lines(strings.TrimSpace(scenario)) {
		for fact := range strings.SplitSeq(line, " ; ") {
			if words := strings.Fields(fact); len(words) > 0 && !b.controllerFact(words[0], words[1:]) {
				b.fact(words[0], words[1:])
			}
		}
		b.nowMs += minuteMs
	}
	return b
}

func (b *builder) fact(word string, args []string) {
	switch word {
	case "before", "after":
		b.moment = word
	case "replica":
		b.broker, b.epochs = args[0], nil
		if b.moment != "" {
			b.broker += fmt.Sprintf(" dir=%s/broker-%s", b.moment, args[0])
		}
		b.add("broker %s ; topic t-0 id=%s", b.broker, base64.RawURLEncoding.EncodeToString(b.topicID))
		if records, _ := b.records(args[1:]); len(records) > 0 {
			b.add("segment %d", records[0].offset)
		}
		b.addRecords(args[1:])
	case "records":
		b.addRecords(args)
	case "metadata":
		b.write(logtest.NoOp())
		b.add("broker %s ; %s", b.broker, b.metadataLog())
	case "commits":
		b.addCommits("broker " + b.broker)
	case "write":
		records, _ := b.records(args)
		for _, r := range records {
			b.written[r] = b.nowMs + r.offset
		}
	case "acked":
		records, options := b.records(args)
		setting := strings.TrimPrefix(append(options, "all")[0], "acks=")
		for _, r := range records {
			b.acks = append(b.acks, fmt.Sprintf(`{"topic":"t","partition":0,"offset":%d,"value":%q,"acks":%q}`, r.offset, r.value(), setting))
		}
	case "commit":
		b.commits = append(b.commits, offsetCommit(args[0], int64(b.number(args[1])), b.number(args[2]), b.nowMs))
	case "log":
		b.serverLogs[b.number(args[0])] += time.UnixMilli(b.nowMs).UTC().Format("[2006-01-02 15:04:05,000] ") + strings.Join(args[1:], " ") + "\n"
	case "--leader":
		b.opt.Leaders = map[string]int32{"t-0": b.number(args[0])}
	case "--dead":
		b.opt.Dead = b.numbers(args[0])
	case "--stopped":
		b.opt.Stopped = true
	case "--acks-complete":
		b.acksComplete = true
	default:
		b.add("%s %s", word, strings.Join(args, " "))
	}
}

func (b *builder) add(format string, args ...any) {
	b.disks = append(b.disks, fmt.Sprintf(format, args...))
}

func (b *builder) addRecords(args []string) {
	records, options := b.records(args)
	isResent := slices.Contains(options, "resent")
	options = slices.DeleteFunc(options, func(option string) bool { return option == "resent" })
	for _, r := range records {
		original := r
		if isResent {
			original.epoch = 0
		}
		ms, dated := b.written[original]
		if !dated {
			ms = b.epochBegan(original.epoch) + r.offset
		}
		b.add("batch base=%d epoch=%d ts=%d value=%s %s", r.offset, r.epoch, ms, original.value(), strings.Join(options, " "))
		if n := len(b.epochs); n == 0 || !strings.HasPrefix(b.epochs[n-1], fmt.Sprint(r.epoch, ":")) {
			b.epochs = append(b.epochs, fmt.Sprint(r.epoch, ":", r.offset))
		}
	}
	b.add("epochs %s", strings.Join(b.epochs, " "))
}

// records separates the arguments of the form e1:5..7 from the others.
func (b *builder) records(args []string) (records []record, others []string) {
	for _, arg := range args {
		var epoch, from, to int64
		if _, err := fmt.Sscanf(arg, "e%d:%d..%d", &epoch, &from, &to); err != nil {
			others = append(others, arg)
			continue
		}
		for offset := from; offset < to; offset++ {
			records = append(records, record{epoch, offset})
		}
	}
	return records, others
}

// spec returns all files as facts for logtest. The metadata and the commits get nodes of their own, so that they do
// not change what the brokers' disks show.
func (b *builder) spec() string {
	if len(b.metadata) > 0 {
		b.add("broker 100 ; %s", b.metadataLog())
	}
	if len(b.commits) > 0 {
		b.addCommits("broker 50 ; clean")
	}
	return strings.Join(b.disks, "\n")
}

// addCommits puts the commits so far on a broker's disk.
func (b *builder) addCommits(broker string) {
	b.add("%s ; topic __consumer_offsets-0 ; segment 0 ; raw hex=%x ; hw %d", broker, logtest.Batch{Records: b.commits}.Encode(), len(b.commits))
	b.commits = nil
}

func (b *builder) number(text string) int32 {
	n, err := strconv.ParseInt(text, 10, 32)
	must(b.t, err)
	return int32(n)
}

func (b *builder) numbers(text string) (list []int32) {
	for item := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' }) {
		list = append(list, b.number(item))
	}
	return list
}

// offsetCommit encodes OffsetCommitKey version 1 and OffsetCommitValue version 3.
func offsetCommit(group string, offset int64, epoch int32, ms int64) logtest.Record {
	return logtest.Record{
		Timestamp: ms,
		Key:       logtest.Join(int16(1), int16(len(group)), []byte(group), int16(1), []byte("t"), int32(0)),
		Value:     logtest.Join(int16(3), offset, epoch, int16(0), ms),
	}
}

package restore

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"kafsck/batch"
	"kafsck/cmd/kafsck-restore/cluster"
	"kafsck/cmd/kafsck-restore/lostfile"
	"kafsck/internal/words"
	"kafsck/records/receipt"
)

// Problem is the result of a check that failed.
type Problem struct {
	Check Check
	Topic string // the topic on the live cluster; "" if the problem concerns all topics
	Text  string // what is wrong and, unless there is a Setting, what to do
	// Setting is the topic setting that fixes the problem, as NAME=VALUE. Was is the setting's current value.
	Setting, Was string
	// Lasting means that the setting must stay after the restore.
	Lasting bool
	// Partitions is the number of partitions that the topic needs, if it has too few. Create means that the topic does
	// not exist.
	Partitions int32
	Create     bool
}

// Check names what was checked.
type Check string

// The checks.
const (
	CheckCluster     Check = "cluster"
	CheckTopic       Check = "topic"
	CheckPartitions  Check = "partitions"
	CheckPermission  Check = "permission"
	CheckSize        Check = "size"
	CheckTimestamp   Check = "timestamp"
	CheckKey         Check = "key"
	CheckRetention   Check = "retention"
	CheckReplicas    Check = "replicas"
	CheckFormat      Check = "format"
	CheckGroups      Check = "groups"
	CheckApplication Check = "application"
)

// formatBefore2 matches the values of message.format.version that stand for the message formats 0 and 1.
var formatBefore2 = regexp.MustCompile(`^0\.(8|9|10)\b`)

func hasPolicy(t *cluster.Topic, policy string) bool {
	return strings.Contains(t.Config("cleanup.policy"), policy)
}

func isCompacted(t *cluster.Topic) bool { return hasPolicy(t, "compact") }

// sizeLimit is the largest batch that a topic accepts. A batch must fit in one segment.
func sizeLimit(t *cluster.Topic) int64 {
	return min(t.Number("max.message.bytes", 1<<20), t.Number("segment.bytes", math.MaxInt32), t.Number("internal.segment.bytes", math.MaxInt32))
}

// checkIdentity verifies that the live cluster and its topics are those of the export, and that they may be used.
func (r *Restore) checkIdentity(exportedFrom string) {
	if exportedFrom != "" && r.ClusterID != "" && exportedFrom != r.ClusterID {
		text := fmt.Sprintf("This is cluster %s, but the export is from cluster %s.", r.ClusterID, exportedFrom)
		if removed := r.OfRemovedRecords(); !removed || r.ToTopic == "" {
			r.Problems = append(r.Problems, Problem{Check: CheckCluster,
				Text: text + " Give a broker of that cluster" + words.If(removed, ", or name the topic in this one with --to-topic.", ".")})
			return
		}
		r.Warnings = append(r.Warnings, Problem{Check: CheckCluster, Topic: r.ToTopic, Text: text})
	}
	for _, t := range r.Topics {
		if t.Live == nil {
			continue
		}
		if check, text := r.identityProblem(t); text != "" {
			p := Problem{Check: check, Topic: t.Live.Name, Text: text}
			if check == CheckPartitions {
				p.Partitions, p.Create = t.partitionsNeeded(), t.Live.Missing()
			}
			r.Problems = append(r.Problems, p)
		} else if exportedFrom == "" && r.ToTopic == "" && (t.Live.ID() == "" || t.Partitions[0].Lost.TopicID == "") {
			r.Warnings = append(r.Warnings, Problem{Check: CheckCluster, Topic: t.Name, Text: "No cluster id or topic id could be compared. Make sure that this is the right cluster."})
		}
	}
}

func (t *Topic) partitionsNeeded() (n int32) {
	for _, p := range t.Partitions {
		if p.Lost.Count > 0 {
			n = max(n, p.Lost.Number+1)
		}
	}
	return max(n, t.oldPartitions())
}

// oldPartitions returns the number of partitions that a deleted topic had, or 0 if the export does not say.
func (t *Topic) oldPartitions() int32 {
	if removed := t.Partitions[0].Lost.Removed; removed != nil {
		return removed.Partitions
	}
	return 0
}

// checkPartitioning reports a topic that was created again with another number of partitions. Producers choose a key's
// partition by that number, and restored records keep their partition.
func (r *Restore) checkPartitioning(t *Topic) {
	old := t.oldPartitions()
	now := int32(len(t.Live.Partitions))
	if old == 0 || old == now {
		return
	}
	p := Problem{Check: CheckPartitions, Topic: t.Live.Name,
		Text: fmt.Sprintf("The number of partitions was %d and is %d, so new records of a key go to another partition than its restored ones. ", old, now)}
	if !t.Compacted {
		p.Text += "Consumers may get them in any order."
		r.Warnings = append(r.Warnings, p)
		return
	}
	p.Text += "Compaction would never remove the old values."
	if now < old {
		p.Partitions = old
	} else {
		p.Text += " Create the topic again with the old number, or name such a topic with --to-topic."
	}
	r.Problems = append(r.Problems, p)
}

// OfRemovedRecords reports whether the export holds records that Kafka had removed, rather than lost records.
func (r *Restore) OfRemovedRecords() bool {
	return slices.ContainsFunc(r.Partitions, func(p *lostfile.Partition) bool { return p.Removed != nil })
}

func (t *Topic) wasRemoved() bool {
	return slices.ContainsFunc(t.Partitions, func(p *Partition) bool { return p.Lost.Removed != nil })
}

func (r *Restore) identityProblem(t *Topic) (Check, string) {
	const needed = "The restore needs Describe, DescribeConfigs, Read and Write on the topic."
	switch live := t.Live; {
	case errors.Is(live.Err, kerr.UnknownTopicOrPartition) && (r.ToTopic != "" || t.Partitions[0].Lost.TopicGone()):
		return CheckPartitions, "The cluster has no such topic. Create it first."
	case errors.Is(live.Err, kerr.UnknownTopicOrPartition):
		return CheckTopic, "The cluster has no such topic. Select the other topics with --topic, or send these records elsewhere with --to-topic."
	case errors.Is(live.Err, kerr.TopicAuthorizationFailed):
		return CheckPermission, "This user may not describe the topic. " + needed
	case errors.Is(live.Err, cluster.ErrNoConfigs):
		return CheckPermission, "This user may not read the topic's settings. " + needed
	case live.Err != nil:
		return CheckTopic, "The cluster cannot describe it: " + live.Err.Error()
	case live.NotIdempotent:
		return CheckPermission, "This user lacks IdempotentWrite on the cluster, which brokers before Kafka 2.8 ask for."
	case len(live.Denied()) > 0:
		return CheckPermission, "This user lacks " + words.List(live.Denied()) + " on the topic. " + needed
	}
	taken := map[int32]bool{}
	for _, p := range t.Partitions {
		_, exists := t.Live.Partitions[p.Lost.Number]
		switch {
		case p.Lost.Count == 0:
			continue
		case r.ToTopic == "" && !p.Lost.TopicGone() && p.Lost.TopicID != "" && t.Live.ID() != "" && p.Lost.TopicID != t.Live.ID():
			return CheckTopic, fmt.Sprintf("Its id is %s, but the records are from a topic with the id %s. Either this is another cluster, or the topic was deleted "+
				"and created again. To send them to it anyway, use --topic %[3]s --to-topic %[3]s.", t.Live.ID(), p.Lost.TopicID, t.Name)
		case !exists:
			return CheckPartitions, fmt.Sprintf("It has %s, but the export has records of partition %d. Records keep their partition, so add partitions first.",
				words.Count(len(t.Live.Partitions), "partition", "partitions"), t.partitionsNeeded()-1)
		case taken[p.Lost.Number]:
			return CheckTopic, "The export has records of two topics with the name " + t.Name + ". Export each topic separately, with --topic-id."
		}
		taken[p.Lost.Number] = true
	}
	return "", ""
}

// planned sums up the records that may be sent to a partition or a topic.
type planned struct {
	records, bytes int64
	keyless        int64
	largest        int64 // the size of the largest single-record batch, if it exceeds the topic's limit
	longest        int64 // the size of the largest record that is sent compressed, before compression
	oldest, newest int64 // timestamps; 0 if no record has one
}

func (a *planned) add(b planned) {
	a.records, a.bytes, a.keyless = a.records+b.records, a.bytes+b.bytes, a.keyless+b.keyless
	a.largest, a.newest = max(a.largest, b.largest), max(a.newest, b.newest)
	a.longest = max(a.longest, b.longest)
	if a.oldest == 0 || b.oldest != 0 && b.oldest < a.oldest {
		a.oldest = b.oldest
	}
}

// measure fills in p.planned.
func (p *Partition) measure() error {
	if p.log == nil {
		return nil
	}
	limit := sizeLimit(p.topic.Live)
	compressed := codecsByName[p.topic.Live.Config("compression.type")] != batch.None
	for r, err := range p.Lost.Records() {
		if err != nil {
			return err
		}
		if outcome, _ := p.records.Outcome(r.Index); outcome != receipt.Missing && !p.records.Waits(r.Index) {
			continue
		}
		one := planned{records: 1, bytes: int64(len(r.Body))}
		if r.Timestamp >= 0 {
			one.oldest, one.newest = max(r.Timestamp, 1), max(r.Timestamp, 1)
		}
		if lostfile.KeyOf(r.Body) == nil {
			one.keyless = 1
		}
		// A batch has the codec of its first record, so any record may be compressed once one is.
		if compressed = compressed || r.Codec != batch.None; compressed {
			one.longest = one.bytes + cluster.RecordOverhead
		}
		if one.bytes+batch.HeaderSize+cluster.RecordOverhead > limit {
			var b cluster.Builder
			b.Add(r.Timestamp, r.Body)
			if size := int64(len(encodeFor(p.topic.Live, &b, r.Codec, 0, 0))); size > limit {
				one.largest = size
			}
		}
		p.planned.add(one)
	}
	return nil
}

// checkLimits compares the records that may be sent with the settings of their topic.
func (r *Restore) checkLimits(t *Topic) {
	var all planned
	var shortOfReplicas []string
	var mostBytes int64
	for _, p := range t.Partitions {
		all.add(p.planned)
		mostBytes = max(mostBytes, p.planned.bytes)
		if p.planned.records > 0 && int64(t.Live.Partitions[p.Lost.Number].InSync) < min(t.Live.Number("min.insync.replicas", 1), int64(t.Live.Partitions[p.Lost.Number].Replicas)) {
			shortOfReplicas = append(shortOfReplicas, fmt.Sprint(t.Live.Name, "-", p.Lost.Number))
		}
	}
	// A topic that a client has recreated by accident has the brokers' default settings.
	if t.Live != nil && t.Partitions[0].redirected() && t.Live.Brokers > 1 && t.Live.Partitions[0].Replicas == 1 {
		r.Warnings = append(r.Warnings, Problem{Check: CheckTopic, Topic: t.Live.Name,
			Text: t.Live.Name + "-0 has only one replica, so one failed disk loses the records again. Add replicas with kafka-reassign-partitions.sh, check its other settings, and keep the export until then."})
	}
	if all.records == 0 {
		return
	}
	live := t.Live
	note := func(list *[]Problem, check Check, setting string, value int64, format string, args ...any) {
		p := Problem{Check: check, Topic: live.Name, Text: fmt.Sprintf(format, args...)}
		if setting != "" {
			p.Setting, p.Was = setting+"="+strconv.FormatInt(value, 10), live.Config(setting)
		}
		*list = append(*list, p)
	}
	for _, setting := range []string{"max.message.bytes", "segment.bytes", "internal.segment.bytes"} {
		if limit := live.Number(setting, math.MaxInt64); all.largest > limit {
			note(&r.Problems, CheckSize, setting, all.largest+all.largest/10, "A record needs %s bytes, and %s is %s.", words.Comma(all.largest), setting, words.Comma(limit))
		}
	}
	const decompressed = "max.decompressed.message.bytes"
	if limit := live.Number(decompressed, math.MaxInt64); all.longest > limit {
		note(&r.Problems, CheckSize, decompressed, all.longest, "A record needs %s bytes before compression, and %s is %s.", words.Comma(all.longest), decompressed, words.Comma(limit))
	}
	if all.keyless < all.records {
		r.checkPartitioning(t)
	}
	if least := live.Number("min.insync.replicas", 1); least > int64(live.Partitions[0].Replicas) {
		note(&r.Warnings, CheckReplicas, "", 0, "min.insync.replicas is %d, which is more than its replicas. Brokers before Kafka 3.7 refuse the records until you add replicas or lower the setting.", least)
	}
	if format := live.Config("message.format.version"); formatBefore2.MatchString(format) {
		note(&r.Problems, CheckFormat, "", 0, "message.format.version is %s, which has no producer ids, so the records could not be written exactly once. "+
			"Send them to a topic of format 0.11 or later with --to-topic, or use PutBack.java.", format)
	}
	if t.Compacted && all.keyless > 0 {
		note(&r.Problems, CheckKey, "", 0, "The topic is compacted, so it rejects the %s without a key. Send them to another topic with --to-topic.", words.Count(all.keyless, "record", "records"))
	}
	if len(shortOfReplicas) > 0 {
		note(&r.Warnings, CheckReplicas, "", 0, "%s fewer in-sync replicas than min.insync.replicas, and cannot be written to until more are back. Start the stopped brokers.",
			words.Some(shortOfReplicas, 3)+words.Plural(len(shortOfReplicas), " has", " have"))
	}
	// Records that Kafka had removed are sent only to preserve them. Refuse if retention would delete them again,
	// because the receipt would still count them as restored.
	refuse := func(setting string, value int64, format string, args ...any) {
		note(&r.Problems, CheckRetention, setting, value, format, args...)
		r.Problems[len(r.Problems)-1].Lasting = true
	}
	switch limit := live.Number("retention.bytes", -1); {
	case !hasPolicy(live, "delete") || limit < 0:
	case t.wasRemoved() && mostBytes > limit:
		refuse("retention.bytes", 2*(limit+mostBytes), "One partition would receive %s, more than retention.bytes. Retention would delete its present records, and then restored ones.", words.Bytes(mostBytes))
	case mostBytes > limit:
		note(&r.Warnings, CheckRetention, "", 0, "One partition would receive %s, more than retention.bytes. Retention will delete its older records and the first restored ones.", words.Bytes(mostBytes))
	case t.wasRemoved():
		note(&r.Warnings, CheckRetention, "", 0, "retention.bytes is %s, and one partition would receive %s. If it is near that limit, retention will delete its oldest records.", words.Bytes(limit), words.Bytes(mostBytes))
	}
	if live.Config("message.timestamp.type") == "LogAppendTime" || all.oldest == 0 {
		return
	}
	now := time.Now().UnixMilli()
	age, ahead := now-all.oldest, all.newest-now
	for setting, distance := range map[string]int64{"message.timestamp.before.max.ms": age, "message.timestamp.after.max.ms": ahead} {
		// Before Kafka 3.6, one setting limits timestamps in both directions. Until 4.0, that setting applies if the
		// newer one is not set.
		if old := "message.timestamp.difference.max.ms"; live.Config(old) != "" && live.Number(setting, math.MaxInt64) == math.MaxInt64 {
			setting = old
		}
		if limit := live.Number(setting, math.MaxInt64); distance > limit {
			note(&r.Problems, CheckTimestamp, setting, min(distance, math.MaxInt64-day)+day, "A record's timestamp is %s from now, and %s allows %s.", span(distance), setting, span(limit))
		}
	}
	slices.SortStableFunc(r.Problems, func(a, b Problem) int { return strings.Compare(a.Topic+" "+a.Setting, b.Topic+" "+b.Setting) })
	switch limit := live.Number("retention.ms", -1); {
	case !hasPolicy(live, "delete") || limit < 0:
	case t.wasRemoved() && slices.ContainsFunc(t.Partitions, func(p *Partition) bool { return p.planned.newest > 0 && now-p.planned.newest > limit }):
		refuse("retention.ms", age+7*day, "The records are up to %s old, and retention.ms is %s. Retention would delete them again within minutes.", span(age), span(limit))
	case age > limit:
		note(&r.Warnings, CheckRetention, "", 0, "The oldest record is %s old, and retention.ms is %s. Such records may be deleted within minutes; raise the setting if consumers need longer.", span(age), span(limit))
	}
	hasGap := slices.ContainsFunc(t.Partitions, func(p *Partition) bool { return p.hasGap && p.redirected() })
	if limit := live.Number("delete.retention.ms", math.MaxInt64); t.Compacted && hasGap && age > limit {
		note(&r.Warnings, CheckRetention, "", 0, "The oldest record is %s old, and tombstones are kept for %s. A key that was deleted since may come back.", span(age), span(limit))
	}
}

const day = 24 * 60 * 60 * 1000

func span(ms int64) string { return words.Duration(float64(ms) / 1000) }

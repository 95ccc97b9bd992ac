package incident_test

import (
	"bytes"
	"maps"
	"reflect"
	"slices"
	"sync/atomic"
	"testing"
	"testing/fstest"

	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/reader"
	"kafsck/internal/fixture"
)

func TestQuickSkipsEqualMetadata(t *testing.T) {
	const segment = "broker-3/__cluster_metadata-0/00000000000000000000.log"
	stage := below(fixture.Tree(t, "unclean-election"), "stage-b")
	opt := incident.Options{Files: true, Quick: true, QuickProbeBytes: 1}
	unreadOfBroker3 := func(inc *incident.Incident) int64 {
		for _, d := range inc.UnreadMetadata() {
			if d.Broker.ID == 3 {
				return d.Unread[0].Length
			}
		}
		return 0
	}
	skipped := unreadOfBroker3(openCase(t, opt, stage))
	if size := int64(len(stage[segment].Data)); skipped < size/2 || skipped >= size {
		t.Fatalf("%d of %d bytes were skipped", skipped, size)
	}
	if list := openCase(t, incident.Options{Files: true}, stage).UnreadMetadata(); len(list) > 0 {
		t.Errorf("a full run skips %+v", list)
	}

	// A flipped bit is either found, or lies in the bytes that are listed as not read.
	for _, position := range []int64{skipped - 1, skipped + 30, int64(len(stage[segment].Data)) - 1} {
		damaged := maps.Clone(stage)
		damaged[segment] = &fstest.MapFile{Data: bytes.Clone(stage[segment].Data), Mode: 0o644}
		damaged[segment].Data[position] ^= 1
		inc := openCase(t, opt, damaged)
		found := slices.ContainsFunc(inc.Findings(), func(f finding.Finding) bool { return f.Code == finding.MetadataLogDamaged })
		if listed := position < unreadOfBroker3(inc); found == listed {
			t.Errorf("position %d: found is %v, listed as not read is %v", position, found, listed)
		}
	}
}

func TestQuickDecodesCommitsOnlyWhenNeeded(t *testing.T) {
	// The partitions of __consumer_offsets are not selected, so reading them counts as extra progress.
	judge := func(tree fstest.MapFS, ref reader.Ref, quick bool) (p *model.Partition, extraBytes int64) {
		var read atomic.Int64
		inc := openCase(t, incident.Options{Compare: true, Quick: quick, QuickProbeBytes: 1}, tree).With(func(o *incident.Options) {
			o.Match = func(topic string, n int32) bool { return topic == ref.Topic && n == ref.Number }
			o.ExtraProgress = func(n, _ int64) { read.Add(n) }
		})
		return inc.One(t.Context(), ref), read.Load()
	}
	skipped, withGroups := 0, 0
	for folder, archive := range map[string]string{"frozen": "hot-copies", "stage-a": "unclean-three-replicas"} {
		tree := below(fixture.Tree(t, archive), folder)
		for _, ref := range openCase(t, incident.Options{}, tree).Refs() {
			if ref.Name != "orders-0" {
				continue
			}
			full, fullBytes := judge(tree, ref, false)
			quick, quickBytes := judge(tree, ref, true)
			if !reflect.DeepEqual(full.Losses, quick.Losses) {
				t.Errorf("%s, %s: losses\nfull  %+v\nquick %+v", folder, ref.Name, full.Losses, quick.Losses)
			}
			if quickBytes < fullBytes/10 {
				skipped++
			}
			if len(quick.Losses) > 0 && len(quick.Losses[0].Groups) > 0 {
				withGroups++
			}
		}
	}
	if skipped == 0 || withGroups == 0 {
		t.Errorf("the commits were skipped for %d partitions, and named groups in %d", skipped, withGroups)
	}
}

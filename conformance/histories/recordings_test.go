package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"kafsck/format/kraft"
	"kafsck/internal/fixture"
)

// Each script follows the timeline in the README of its recording. It names no leader, epoch or offset.
func TestGeneratorAgreesWithLiveRecordings(t *testing.T) {
	w := startWorker(t, "")
	for _, live := range []struct{ name, lastStage, topic string }{
		{"unclean-election", "stage-c", "unclean-demo"},
		{"unclean-three-replicas", "stage-b", "orders"},
		{"divergence", "stage-c", "div-multi"},
	} {
		t.Run(live.name, func(t *testing.T) {
			script, err := readLines("testdata/recordings/" + live.name + ".txt")
			must(t, err)
			h, err := w.play(script)
			must(t, err)
			disks := fixture.Unpack(t, live.name+"/"+live.lastStage)
			logs := fixture.Unpack(t, "server-logs/"+live.name)
			truncation := regexp.MustCompile(`partition=` + live.topic + `-0,.* Truncating to offset (\d+)`)

			want, got := elections(t, disks, live.topic), elections(t, h.Disks, "orders")
			for _, b := range h.Orders().Brokers {
				want = append(want, string(read(t, b.Root(disks), live.topic+"-0", "leader-epoch-checkpoint")))
				got = append(got, string(read(t, h.Disks, b.Dir, epochsFile)))
				for _, match := range truncation.FindAllSubmatch(read(t, b.Root(logs)+".log"), -1) {
					want = append(want, fmt.Sprintf("broker %d truncates to %s", b.ID, match[1]))
				}
				for _, made := range h.Orders().Truncations {
					if made.Broker == b.ID {
						got = append(got, fmt.Sprintf("broker %d truncates to %d", b.ID, made.To))
					}
				}
			}
			if diff := cmp.Diff(want, got); diff != "" || len(h.Orders().Truncations) == 0 {
				t.Errorf("want the elections, epoch checkpoints and truncations of the recording (-), got (+):\n%s", diff)
			}
		})
	}
}

// elections describes the first state of each leader epoch in the metadata log of broker 1.
func elections(t *testing.T, disks, topic string) (states []string) {
	const segment = "00000000000000000000.log"
	content := read(t, disks, "broker-1", "__cluster_metadata-0", segment)
	log, err := kraft.Read(kraft.Input{Logs: []kraft.File{{Name: segment, R: bytes.NewReader(content), Size: int64(len(content))}}})
	must(t, err)
	for id, p := range log.Partitions {
		for _, c := range p.Changes {
			if log.Topics[id.Topic].Name == topic && c.LeaderWritten {
				states = append(states, fmt.Sprintf("epoch %d: leader %d, ISR %v, ELR %v, recovering %t",
					c.LeaderEpoch, c.Leader, slices.Sorted(slices.Values(c.ISR)), slices.Sorted(slices.Values(c.ELR)), c.Recovering))
			}
		}
	}
	return states
}

func read(t *testing.T, path ...string) []byte {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(path...))
	must(t, err)
	return content
}

package kafkacmd

import (
	"fmt"
	"time"
)

// ShareResetToOffset is the feature that kafka-share-groups.sh accepts --to-offset and --from-file.
// Earlier releases can reset only to a time or to either end of the log.
var ShareResetToOffset = Feature{Major: 4, Minor: 4}

// Group is a group whose positions are to be changed.
type Group struct {
	ID    string
	Share bool
	// Preview makes the commands show what they would do, and change nothing.
	Preview bool
}

func (g Group) command(args ...string) []string {
	name := "kafka-consumer-groups.sh"
	if g.Share {
		name = "kafka-share-groups.sh"
	}
	return tool(name, true, append([]string{"--group", g.ID}, args...)...)
}

func (g Group) reset(args ...string) []string {
	mode := "--execute"
	if g.Preview {
		mode = "--dry-run"
	}
	return append(g.command(append([]string{"--reset-offsets"}, args...)...), mode)
}

// Describe shows the group's positions.
func (g Group) Describe() []string { return g.command("--describe") }

// ResetTo moves the position in one partition to an offset.
func (g Group) ResetTo(topic string, partition int32, offset int64) []string {
	return g.reset("--topic", fmt.Sprintf("%s:%d", topic, partition), "--to-offset", fmt.Sprint(offset))
}

// ResetToTime moves the position in one partition to the first record whose timestamp is at least ms, or to the
// start of the log if ms is not above 0.
func (g Group) ResetToTime(topic string, partition int32, ms int64) []string {
	target := []string{"--to-earliest"}
	if ms > 0 {
		target = []string{"--to-datetime", time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05.000Z")}
	}
	return g.reset(append([]string{"--topic", fmt.Sprintf("%s:%d", topic, partition)}, target...)...)
}

// ResetFromFile moves the positions that a file lists, one ResetLine each.
func (g Group) ResetFromFile(file string) []string { return g.reset("--from-file", file) }

// ResetLine is one line of the file for ResetFromFile. A topic name cannot contain a comma or a quote.
func ResetLine(topic string, partition int32, offset int64) string {
	return fmt.Sprintf("%s,%d,%d", topic, partition, offset)
}

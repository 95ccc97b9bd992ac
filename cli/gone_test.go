package cli

import (
	"testing"

	"kafsck/internal/fixture"
)

// The recording lacks one partition of each of Kafka's own topics.
func TestPartitionsThatAreGoneCountAsLostAndLetTheStepsGoOn(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "drills/two-lost-markers")
	const gone = "--gone __consumer_offsets-1,__transaction_state-0"
	requirePhrases(t, dir, "kafsck --keep ../incident .", "They wait for this step: complete the inputs", "would cost is not known",
		"No input has a directory of __consumer_offsets-1 and __transaction_state-0", "kafsck "+gone+" ../incident", "!Start broker")
	requirePhrases(t, dir, "kafsck --gone __consumer_offsets-1 .", "NOT READ __transaction_state-0")
	requirePhrases(t, dir, "kafsck --gone ordres-0 . 2>&1 || true", "--gone ordres-0: the cluster metadata among these inputs know no such partition")
	requirePhrases(t, dir, "kafsck loss "+gone+" --partition __consumer_offsets-1 .", "__consumer_offsets-1", "every replica lost its disk or its directory")
	requirePhrases(t, dir, "kafsck --keep ../part broker-4 broker-7 broker-9", "!--gone")
	// A pattern covers no partition that has a directory.
	requirePhrases(t, dir, "kafsck --gone '*' .", "at least 1,120 committed records in 10 partitions", "!NOT READ")
	requirePhrases(t, dir, "kafsck "+gone+" ../incident", "Start brokers 7 and 8")
	requirePhrases(t, dir, "kafsck ../incident", "Your answers in force: "+gone, "Start brokers 7 and 8")
}

func TestAPartitionWithoutADirectoryIsNeitherSearchedNorCompared(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "drills/two-lost-markers")
	for _, verb := range []string{"grep no-such-text", "epochs"} {
		requirePhrases(t, dir, "kafsck "+verb+" .; echo incomplete=$(($? & 2))", "__consumer_offsets-1: no broker among the inputs has its directory", "incomplete=2")
	}
	requirePhrases(t, dir, "kafsck grep no-such-text --topic orders .; echo code=$?", "code=1")
}

package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"kafsck/broker"
	"kafsck/logdir"
)

// newerReleaseNote says which model stands in for a --kafka that is newer than kafsck.
func newerReleaseNote(cmd *cobra.Command) []logdir.Note {
	if f := cmd.Flags().Lookup("kafka"); f != nil {
		if v, ok := f.Value.(*versionFlag); ok && broker.Version(*v).Newer() {
			return []logdir.Note{{Kind: logdir.NoteNewerKafka, Text: fmt.Sprintf("Kafka %s is newer than this kafsck, so kafsck assumed Kafka %s%s", v, broker.Latest, confluentHint(broker.Version(*v)))}}
		}
	}
	return nil
}

// confluentHint names the Kafka in the release of Confluent Platform that has this number, or returns "".
func confluentHint(v broker.Version) string {
	kafka, found := map[int]broker.Version{5: {Major: 2}, 6: {Major: 2, Minor: 6}, 7: {Major: 3}, 8: {Major: 4}}[v.Major]
	kafka.Minor += v.Minor
	if _, err := broker.ParseVersion(kafka.String()); !found || err != nil {
		return ""
	}
	return fmt.Sprintf(". If you mean Confluent Platform %s, use --kafka %s", v, kafka)
}

// newerKafka returns the texts of the notes on a Kafka that is newer than kafsck.
func newerKafka(notes []logdir.Note) (texts []string) {
	for _, n := range notes {
		if n.Kind == logdir.NoteNewerKafka {
			texts = append(texts, n.Text)
		}
	}
	return texts
}

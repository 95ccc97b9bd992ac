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
			return []logdir.Note{{Kind: logdir.NoteNewerKafka, Text: fmt.Sprintf("Kafka %s is newer than this kafsck, so kafsck assumed Kafka %s", v, broker.Latest)}}
		}
	}
	return nil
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

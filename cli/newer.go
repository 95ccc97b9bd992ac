package cli

import (
	"fmt"

	"kafsck/broker"
	"kafsck/logdir"
)

// newerReleaseNote says which model stands in for a --kafka that is newer than kafsck.
func newerReleaseNote(v broker.Version) []logdir.Note {
	if !v.Newer() {
		return nil
	}
	return []logdir.Note{{Kind: logdir.NoteNewerKafka, Text: fmt.Sprintf("Kafka %s is newer than this kafsck, so kafsck assumed Kafka %s%s", v, broker.Latest, confluentHint(v))}}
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

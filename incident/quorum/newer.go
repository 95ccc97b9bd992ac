package quorum

import (
	"fmt"
	"strings"

	"kafsck/broker"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// NoteNewer adds a note if a cluster's metadata hold anything that is newer than kafsck. A record
// that had to be skipped may have changed a leader, so it is also an error.
func NoteNewer(inc *model.Inputs, cl *model.Cluster) {
	if cl.Metadata == nil {
		return
	}
	path := longestCopy(cl)
	var facts words.Phrases
	if level, _ := cl.Metadata.MetadataVersion(); level > kraft.NewestMetadataVersion {
		facts.Addf("metadata.version is %d, and kafsck knows only versions up to %d", level, kraft.NewestMetadataVersion)
	}
	for _, u := range cl.Metadata.Unknown {
		name := fmt.Sprintf("%s version %d", kraft.TypeName(u.APIKey), u.Version)
		switch {
		case u.ReadAs < 0:
			facts.Addf("record type %d (version %d) is unknown and was ignored", u.APIKey, u.Version)
		case u.Skipped:
			facts.Add(name + " could not be read")
			inc.AddError(path, fmt.Errorf(
				"%s does not have the layout of version %d, the newest that kafsck knows, so leaders and in-sync replicas may be wrong; use a newer kafsck", name, u.ReadAs))
		default:
			facts.Addf("%s was read as version %d", name, u.ReadAs)
		}
	}
	if len(facts) > 0 {
		inc.Notes = append(inc.Notes, logdir.Note{Kind: logdir.NoteNewerKafka, Paths: []string{path}, Text: fmt.Sprintf(
			"the metadata is from a newer Kafka release, so kafsck assumed Kafka %s: %s", broker.Latest, strings.Join(words.First(facts, 6), "; "))})
	}
}

// longestCopy returns the directory of the copy of the metadata log that reaches furthest. The cluster must have one.
func longestCopy(cl *model.Cluster) string {
	return lists.MaxBy(cl.MetadataCopies, func(a model.MetadataDir) int64 { return a.Log.EndOffset }).Dir.Dir
}

package quorum

import (
	"slices"

	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/wire"
)

// A dynamic quorum knows each voter by the id of its metadata directory, and treats a node with another id as an observer (KIP-853).

// voterDirectory returns the directory.id by which a dynamic quorum knows a voter, or zero.
func voterDirectory(m *kraft.Log, id int32) wire.UUID {
	for _, v := range m.Voters {
		if v.ID == id && m.KRaftVersion >= 1 {
			return v.DirectoryID
		}
	}
	return wire.UUID{}
}

// observerCopies returns the metadata logs of the voters that are not in the directory which the quorum knows.
func observerCopies(cl *model.Cluster) []model.MetadataDir {
	if cl.Metadata == nil {
		return nil
	}
	return lists.Filter(cl.MetadataCopies, func(c model.MetadataDir) bool {
		d := c.Dir.LogDir
		known := voterDirectory(cl.Metadata, c.Broker.ID)
		if known.IsZero() || !wholeMeta(d) {
			return false
		}
		// A node that was formatted as a voter again goes by the voters in its own metadata.
		return !slices.Contains([]string{known.String(), voterDirectory(c.Log, c.Broker.ID).String()}, d.Meta.DirectoryID)
	})
}

// replacedVoters returns the voters that have the metadata on another disk, each with the directory.id of its old one. That
// leaves out a meta.properties without any id, which only needs its line back.
func replacedVoters(cl *model.Cluster) map[int32]string {
	replaced := map[int32]string{}
	for _, c := range observerCopies(cl) {
		if c.Dir.LogDir.Meta.DirectoryID != "" {
			replaced[c.Broker.ID] = voterDirectory(cl.Metadata, c.Broker.ID).String()
		}
	}
	return replaced
}

package assemble

import (
	"crypto/rand"
	"fmt"
	"path"
	"strings"

	"kafsck/internal/wire"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/repair/plan"
)

// QuorumState returns a quorum-state file for a voter that has not voted in the given epoch and knows no leader. The
// file lists the voters only if the quorum is static.
func QuorumState(epoch int32, voters []int32, dynamic bool) string {
	election := fmt.Sprintf(`"leaderId":-1,"leaderEpoch":%d,"votedId":-1`, epoch)
	if dynamic {
		return `{` + election + `,"votedDirectoryId":"AAAAAAAAAAAAAAAAAAAAAA","data_version":1}`
	}
	var list words.Phrases
	for _, id := range voters {
		list.Addf(`{"voterId":%d}`, id)
	}
	return `{"clusterId":"",` + election + `,"appliedOffset":0,"currentVoters":[` + strings.Join(list, ",") + `],"data_version":0}`
}

// WriteKRaftMeta returns the edit for a meta.properties of version 1.
func WriteKRaftMeta(node int32, cluster string, directory wire.UUID) plan.Edit {
	return Write("meta.properties", fmt.Sprintf("#\nnode.id=%d\nversion=1\ncluster.id=%s\ndirectory.id=%s\n", node, cluster, directory))
}

// NewID returns a random id. As in Uuid.randomUuid, its text does not begin with a dash.
func NewID() (id wire.UUID) {
	for id.IsZero() || strings.HasPrefix(id.String(), "-") {
		rand.Read(id[:])
	}
	return id
}

// NewControllerRoot adds the root for a controller that is not among the inputs. A repair in place creates it beside the
// node of another directory.
func (b *Planner) NewControllerRoot(id int32, beside *logdir.LogDir) *Target {
	first := b.ByDir[beside.Path].Spec
	folder := first.Path
	for range strings.Split(first.Name, "/") {
		folder = path.Dir(path.Clean(folder))
	}
	name := b.UniqueName(fmt.Sprintf("controller-%d", id))
	return b.AddRoot(plan.Root{Name: name, New: true, Broker: &id, Place: path.Join(folder, name)}, new(logdir.LogDir))
}

package narrate

import (
	"kafsck/incident/model"
	"kafsck/internal/words"
)

// One of these goes with every restore of a quorum: the first if it changes the voters, and the second if it keeps them.
const (
	OldVotersWarning = "The old voters must never return with their old directories, or with a backup of them, because they could form a second quorum."
	OldDisksWarning  = "The restored voters must never return to their old directories, or to a backup of them, because they could outvote the restored metadata."
)

// UnseenVoters names the voters that were not seen although the quorum needs them. It returns "" if there are none.
func UnseenVoters(q *model.Quorum) string {
	dead := "--dead " + words.Join(q.Unseen, ",")
	switch len(q.Unseen) {
	case 0:
		return ""
	case len(q.Voters):
		return "No controller is among these inputs. If the controllers have lost their metadata, these brokers have the last copies, and a start is not safe; then add " + dead + "."
	case 1:
		return "Voter " + words.Join(q.Unseen, "") + " was not seen. If its disk is lost, so is the quorum; then add " + dead + "."
	}
	return "Voters " + words.List(words.Each(q.Unseen)) + " were not seen. If their disks are lost, so is the quorum; then add " + dead + "."
}

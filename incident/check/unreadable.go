package check

import (
	"fmt"
	"slices"

	"kafsck/incident/finding"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// denied reports the files and directories that the broker's user may not read or write.
func denied(d *logdir.LogDir, s Subject, match Match) []finding.Finding {
	list := slices.DeleteFunc(d.Denied(), func(x logdir.Denied) bool {
		partition := x.Partition
		return partition != nil && partition != d.Metadata && !match.takes(partition.Topic, partition.Partition)
	})
	if len(list) == 0 {
		return nil
	}
	user, who := d.User(), "the owner of the log directory"
	if user.Known {
		who += fmt.Sprintf(" (%d:%d)", user.UID, user.GID)
	}
	onlyWriting := !slices.ContainsFunc(list, func(x logdir.Denied) bool { return !x.OnlyWriting })
	f := raise(finding.FileUnreadable, damage, s.At(list[0].Path), who+" may not "+words.If(onlyWriting, "write ", "read or write ")+words.Count(len(list), "file or directory", "files or directories"))
	f.Count = len(list)
	for i, x := range list {
		if f.Files = append(f.Files, x.Path); i >= maxExamples {
			continue
		}
		got := fmt.Sprintf("mode %04o", x.Mode.Perm())
		if x.Owner.Known {
			got += fmt.Sprintf(", owner %d:%d", x.Owner.UID, x.Owner.GID)
		}
		f.Evidence = append(f.Evidence, mismatch(x.Path, "permission to "+words.If(x.OnlyWriting, "write", "read"), got))
	}
	if p := list[0].Partition; p != nil && p == d.Metadata {
		f.Kafka = "Stops when it opens the file: the node does not start."
	}
	return only(f)
}

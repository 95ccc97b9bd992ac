package kafkacmd

import (
	"kafsck/broker"
	"kafsck/internal/visible"
	"kafsck/internal/words"
)

// replaceBrokers is a program for awk that turns the lines of kafka-topics.sh --describe into a reassignment. Each broker that
// matches "gone" is replaced by the next of "to" that has no replica yet, and comes last so that the preferred leader has the records.
// A replica that an unfinished move is adding counts as such a replacement, so that the command can be repeated.
const replaceBrokers = `BEGIN {n=split(to,b,",")} $3=="Partition:" {s=""; k=0; m=split($8,r,","); for (i=1;i<=m;i++) if (r[i]~"^("gone")$") k++; else s=s","r[i]; if (!k) next; ` +
	`if (match($0,/Adding Replicas: [0-9,]+/)) k-=split(substr($0,RSTART,RLENGTH),r,","); ` +
	`t++; for (i=0;i<n&&k>0;i++) if (!index(s",",","b[(t+i)%n+1]",")) {s=s","b[(t+i)%n+1]; k--}; o=o",{\"topic\":\""$2"\",\"partition\":"$4",\"replicas\":["substr(s,2)"]}"} ` +
	`END {print "{\"version\":1,\"partitions\":["substr(o,2)"]}"}`

// MoveReplicas returns a line for the shell that gives the replicas of some brokers to others, and writes that reassignment to a file.
// Kafka's own --generate would move the other replicas of those topics too, and refuses if fewer brokers than replicas remain.
// A list of the partitions would be too long to print.
func MoveReplicas(v broker.Version, gone, to []int32, file string) string {
	filter := visible.Command("awk", "-v", "gone="+words.Join(gone, "|"), "-v", "to="+words.Join(to, ","), replaceBrokers)
	return visible.Command(Describe(v)...) + " | " + filter + " > " + visible.Word(file) + " && " + visible.Command(Reassign(v, file)...)
}

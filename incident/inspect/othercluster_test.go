package inspect_test

import (
	"testing"

	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
)

func TestLogsOfAnotherCluster(t *testing.T) {
	const (
		created = "create 1\nproducers 1000\n"
		stopped = created + "leader none ; stop 1\n"
		// The first process of broker 1 has epoch 1.
		clean   = "broker 1 ; clean brokerepoch=1\n"
		log     = "replica 1 ; segment 0 ; records "
		foreign = "broker 1 ; topic t-0 id=BF7bEvJ3TEm5wvFBX5mlPw ; segment 0 ; batch "
		ownIDs  = "e0:0..1 pid=999 pepoch=0 seq=0"
		newIDs  = "e0:0..1 pid=1000 pepoch=0 seq=0"
	)
	note := []finding.Severity{finding.Note}
	warning := []finding.Severity{finding.Warning}
	scenario.Rules[[]finding.Severity]{
		{"Producer ids that were handed out are the cluster's own", stopped + clean + log + ownIDs, nil},
		{"A higher one is not", stopped + clean + log + newIDs, warning},
		{"No cluster hands out the ids of an adoption", stopped + clean + log + "e0:0..1 pid=1099511627777 pepoch=0 seq=0", nil},
		{"A damaged batch proves no producer id", stopped + clean + log + ownIDs + " ; damage batch=0 field=producerid flip=20", nil},
		{"An epoch above those of the metadata is not the cluster's own", stopped + clean + log + "e0:0..3 e2:3..6", warning},
		{"Nor is one that had no leader", created + "leader none\nleader 1\nstop 1\n" + clean + log + "e0:0..3 e1:3..6", warning},
		{"An epoch that was elected is", created + "leader none\nleader 1\nstop 1\n" + clean + log + "e0:0..3 e2:3..6", nil},
		{"One damaged header proves no epoch", stopped + clean + log + "e0:0..6 ; damage batch=5 field=epoch set=4", nil},
		{"Nor does the epoch checkpoint alone", stopped + clean + log + "e0:0..6 ; epochs 0:0 7:6", nil},
		{"After a crash, the metadata may be older than the log", created + log + newIDs, note},
		{"So they may if they lack the shutdown", created + clean + log + newIDs, note},
		{"So they may if they lack the process that has shut down", stopped + "broker 1 ; clean brokerepoch=50\n" + log + newIDs, note},
		{"Metadata that have a later process are not older", stopped + "start 1\n" + clean + log + newIDs, warning},
		{"With a foreign topic id, a crash is no excuse", created + foreign + "pid=1000 pepoch=0 seq=0", warning},
		{"A foreign topic id alone may be damage", created + foreign + "pid=999 pepoch=0 seq=0", nil},
		{"In a larger cluster, its epochs may be those of a deleted topic", "create 1,2\n" + foreign + "epoch=5 ; epochs 5:0", nil},
		{"Without metadata, nothing is known", clean + log + newIDs, nil},
	}.Check(t, incident.Options{}, func(p *model.Partition) (list []finding.Severity) {
		for _, f := range p.Findings {
			if f.Code == finding.LogOfOtherCluster {
				list = append(list, f.Severity)
			}
		}
		return list
	})
}

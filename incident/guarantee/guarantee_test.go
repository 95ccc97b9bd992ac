package guarantee_test

import (
	"strings"
	"testing"

	"kafsck/incident"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
)

// shrunk has broker 1 lead alone, after broker 3 and then broker 2 have left the ISR. Broker 2 has every committed record.
const shrunk = `
	create 1,2,3 min.insync.replicas=2
	change isr=1,2
	change isr=1
`

const (
	secondLeads = shrunk + "fence 1 ; leader none\nleader 2 isr=2\n"
	tailOnFirst = "replica 1 e0:0..8\nreplica 2 e0:0..5 e2:5..9\n"
)

func grades(p *model.Partition) (list []commitment.Grade) {
	for _, l := range p.Losses {
		list = append(list, l.Committed)
	}
	return list
}

func TestAnUncleanElectionWhileTheISRWasTooSmall(t *testing.T) {
	never := []commitment.Grade{commitment.No}
	doubt := []commitment.Grade{commitment.Unknown}
	const (
		rejoined   = "start 1\nchange isr=1,2\nreplica 1 e0:0..5 e2:5..9\nreplica 2 e0:0..5 e2:5..9\n"
		thirdLeads = "create 1,2,3 min.insync.replicas=2\nchange isr=1,2\nstop 2 ; change isr=1\nfence 1 ; leader none\nleader 3 isr=3\n"
		onThird    = "replica 1 e0:0..8\nreplica 3 e0:0..5 e2:5..9\n"
		restarted  = "fence 1 ; leader none\nleader 2 isr=2\n" + tailOnFirst
		startsWell = "log 2 Skipping recovery of 1 logs from /d since clean shutdown file was found\n"
	)
	scenario.Rules[[]commitment.Grade]{
		{"The replica that left last has every committed record", secondLeads + tailOnFirst, never},
		{"That holds after the old leader has truncated", secondLeads + rejoined, never},
		{"With a minimum of 1, the leader commits alone", strings.Replace(secondLeads, "replicas=2", "replicas=1", 1) + tailOnFirst, doubt},
		{"A value that the metadata lack proves nothing", strings.Replace(secondLeads, " min.insync.replicas=2", "", 1) + tailOnFirst, doubt},
		{"A replica that left earlier can lack committed records", shrunk + "fence 1 ; leader none\nleader 3 isr=3\n" + onThird, doubt},
		{"So can one that has crashed since", shrunk + "start 2\n" + restarted, doubt},
		{"A shutdown that has only begun is no proof", shrunk + "stop 2\nstart 2\n" + restarted, doubt},
		{"The server log can show that it completed", shrunk + "stop 2\nstart 2 ; " + startsWell + restarted, never},
		{"It also shows the shutdown of a follower, which the metadata lack", shrunk + "fence 2\nstart 2 ; " + startsWell + restarted, never},
		{"A high watermark overrules the setting", secondLeads + "replica 1 e0:0..8 ; hw 6\nreplica 2 e0:0..5 e2:5..9",
			[]commitment.Grade{commitment.Yes, commitment.Unknown}},
		{"A later crash can have shortened the new leader's log", secondLeads + "start 2\n" + tailOnFirst, doubt},
		{"A replica that is still stopped shows the committed end", thirdLeads + onThird + "replica 2 e0:0..5 ; clean brokerepoch=3", never},
		{"The marker of another process does not", thirdLeads + onThird + "replica 2 e0:0..5 ; clean brokerepoch=1", doubt},
		{"The leader's shutdown has written its final high watermark", shrunk + "stop 1 ; leader none\nleader 3 isr=3\n" +
			"replica 1 e0:0..8 ; hw 5 ; clean brokerepoch=1\nreplica 3 e0:0..5 e2:5..9", never},
		{"A copy of a stopped replica without its marker proves nothing", thirdLeads + onThird + "replica 2 e0:0..5", doubt},
	}.Check(t, incident.Options{}, grades)
}

func TestACrashThatASettingSettles(t *testing.T) {
	const (
		down  = "fence 2 ; change isr=1 ; fence 1 ; leader none\n"
		logs  = "replica 1 e0:0..10\nreplica 2 e0:0..10\n"
		flush = "create 1,2 flush.messages=1\n" + down
		alone = "create 1,2 min.insync.replicas=2\nchange isr=1\nfence 1 ; leader none\n"
	)
	open := []string{""}
	scenario.Rules[[]string]{
		{"Each replica has flushed before it acknowledged", flush + logs, []string{"flush"}},
		{"That holds after the start", flush + "start 1 ; leader 1\nstart 2 ; change isr=1,2\n" + logs, []string{"flush"}},
		{"A flush after every second record is not enough", "create 1,2 flush.messages=2\n" + down + logs, open},
		{"A log below its high watermark overrules the setting", flush + logs + "hw 12", open},
		{"So does an end in zeros", flush + logs + "tail zeros=200", open},
		{"A follower that stayed up has every committed record", alone + logs + "metadata", []string{"min-isr"}},
		{"Its copy must be from after the ISR shrank", alone + logs, open},
		{"With a minimum of 1, it does not", strings.Replace(alone, "replicas=2", "replicas=1", 1) + logs + "metadata", open},
	}.Check(t, incident.Options{}, settlements)
}

func TestAnEndThatAPowerCutHasLeft(t *testing.T) {
	const stopped = "create 1,2\nfence 2 ; change isr=1\nstop 1 ; leader none\nreplica 2 e0:0..5\nreplica 1 e0:0..10\n"
	scenario.Rules[[]string]{
		{"A shutdown without such an end is no crash", stopped, nil},
		{"Zeros show that it did not complete", stopped + "tail zeros=200", []string{""}},
		{"Preallocation explains them", strings.Replace(stopped, "1,2", "1,2 preallocate=true", 1) + "tail zeros=200", nil},
		{"An in-sync replica that stayed up has every record", "create 1,2\nfence 1 ; leader 2 isr=2\nreplica 2 e0:0..10\nreplica 1 e0:0..10\ntail zeros=200", nil},
	}.Check(t, incident.Options{}, settlements)
}

func settlements(p *model.Partition) (list []string) {
	for _, c := range p.Crashes {
		list = append(list, c.SettledBy)
	}
	return list
}

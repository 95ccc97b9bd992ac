package report

import (
	"kafsck/incident/history"
	"kafsck/incident/model"
	"kafsck/report/jsonline"
	"kafsck/verdict"
)

type crashLine struct {
	subject
	Processes   []string `json:"processes"`
	Time        *string  `json:"time"`
	TimeMs      *int64   `json:"timeMs"`
	Recorded    bool     `json:"recorded"`
	Pending     bool     `json:"pending"`
	MayLead     []int32  `json:"mayLead"`
	Leader      *int32   `json:"leader"`
	LeaderEpoch *int32   `json:"leaderEpoch"`
	End         *int64   `json:"end"`
	Single      bool     `json:"singleReplica"`
	SettledBy   *string  `json:"settledBy"`
	Open        bool     `json:"undetermined"`
}

type crashEventLine struct {
	Processes []string `json:"processes"`
	periodFields
	Pending bool `json:"pending"`
	Open    int  `json:"undetermined"`
	Single  int  `json:"singleReplica"`
	Settled int  `json:"settled"`
}

// crashes writes the times when all in-sync replicas of a partition crashed.
func (j *JSON) crashes(partition, topicID string, crashes []model.Crash) {
	for _, c := range crashes {
		l := crashLine{subject: jsonline.About("crash", partition, topicID), Processes: processNames(c.Processes), Recorded: c.Recorded,
			Pending: c.Pending, MayLead: orEmpty(c.MayLead), Leader: atLeast0(c.Leader), LeaderEpoch: atLeast0(c.LeaderEpoch),
			End: c.End, Single: c.Single, SettledBy: text(c.SettledBy), Open: c.Open()}
		l.Time, l.TimeMs = timestamp(c.TimeMs)
		j.Line(l)
	}
}

// CrashHistory writes the crashes in the history of a partition.
func (j *JSON) CrashHistory(p *history.PartitionHistory) {
	j.crashes(p.Name, p.TopicID(), p.Crashes)
}

func crashEventLines(crashes *verdict.Crashes) []crashEventLine {
	out := []crashEventLine{}
	for _, e := range crashes.List() {
		l := crashEventLine{Processes: processNames(e.Processes), periodFields: periodOf(e.FromMs, e.ToMs), Pending: e.Pending, Open: e.Open, Single: e.Single}
		for _, n := range e.Settled {
			l.Settled += n
		}
		out = append(out, l)
	}
	return out
}

func processNames(list []model.Process) (names []string) {
	for _, p := range list {
		names = append(names, p.String())
	}
	return names
}

package tui

import (
	"context"
	"fmt"
	"strings"

	"kafsck/broker"
	"kafsck/epoch"
	"kafsck/incident"
	"kafsck/internal/verdict"
	"kafsck/internal/words"
	"kafsck/repair"
)

// leadersScreen lists each live replica as leader, best first; below what every follower
// does then, and what is lost. It only predicts.
type leadersScreen struct {
	subject
	split
	release broker.Version // that it was predicted for, as world.kafka
}

// newLeaders predicts what happens with each replica as leader.
func newLeaders(w *session, r screenRoute) screen {
	return &leadersScreen{subject: subject{session: w, index: r.partition}, split: split{table: newTable(leaderRows(&incident.Partition{}), 1)}}
}

// leaderOptions asks for a prediction of each replica as leader, as "predict leader" does.
func leaderOptions(w *session) func(*incident.Options) {
	release, given := w.release()
	return func(o *incident.Options) {
		o.Leadership = &incident.LeaderOptions{
			Version:      release,
			VersionGiven: given,
			Regenerate: func(ctx context.Context, p *incident.Partition, c *incident.Copy) (epoch.Cache, error) {
				plan, err := repair.PlanEpochs(ctx, p, c, repair.EpochOptions{})
				if err != nil {
					return nil, err
				}
				return plan.Cache(), nil
			},
		}
	}
}

func (s *leadersScreen) title() string { return "candidate leaders" + s.session.releaseCrumb() }
func (s *leadersScreen) command() string {
	return s.commandFor("predict", s.session.releaseFlag("leader")...)
}

func (s *leadersScreen) start() task {
	s.release, s.options = s.session.kafka, leaderOptions(s.session)
	return s.load()
}

// refresh predicts again for another release.
func (s *leadersScreen) refresh(ctl control) task {
	if s.release == s.session.kafka {
		return nil
	}
	ctl.restart()
	return s.start()
}

func (s *leadersScreen) bindings() []binding { return s.links(nil, toHistory, toStart) }

func (s *leadersScreen) deliver(v any, ctl control) task {
	if s.accept(v) {
		return s.setRows(leaderRows(s.result))
	}
	return nil
}

func (s *leadersScreen) handle(in intent, ctl control) task {
	if in == open && s.row() >= 0 && s.result != nil { // nil while it is predicted again
		if c := &s.result.Leadership.Candidates[s.row()]; len(c.Losses) == 0 {
			ctl.notify("broker %s as leader loses nothing that any copy here holds", c.Copy.Broker.Name)
		} else {
			ctl.push(newLossOf(s.subject, c))
		}
	}
	return s.split.handle(in, ctl)
}

func (s *leadersScreen) view(w, h int, st *theme) string {
	if s.result == nil {
		return s.waiting(w, st)
	}
	l, text := leaderVerdict(s.result)
	head := s.subject.head(l, text, w, h, st)
	if s.rows.count == 0 {
		return strings.Join(head, "\n")
	}
	return s.viewSplit(head, func(i int) detailLines { return candidateDetails(s.result, &s.result.Leadership.Candidates[i]) }, w, h, st)
}

// leaderVerdict says who should lead, in a sentence or two.
func leaderVerdict(p *incident.Partition) (level, string) {
	level, text := bestLeader(p)
	if n := len(p.Errors); n > 0 && p.Leadership != nil {
		left := words.Count(n, "path", "paths") + " could not be read, and what is there may say otherwise."
		if rest, ok := strings.CutPrefix(text, "OK: "); ok {
			return levelUnread, "NOT KNOWN: " + left + " By what was read, " + rest
		}
		text += " NOT READ: " + left
	}
	return level, text
}

func bestLeader(p *incident.Partition) (level, string) {
	l := p.Leadership
	if l == nil {
		if p.Ruling.Removed {
			return levelNote, "The topic was deleted: nobody will lead it."
		}
		return levelUnread, "NOT KNOWN: a copy could not be read, so nothing is predicted."
	}
	best := l.Recommended()
	tail := fmt.Sprintf(" Predicted for Kafka %s, each replica as it stands after its start.", l.Version)
	for i := range l.Absent {
		if a := &l.Absent[i]; a.Better() {
			tail = fmt.Sprintf(" Broker %d, not among the inputs, may hold records that no copy here has.", a.Broker) + tail
			break
		}
	}
	if len(l.Absent) > 0 {
		var ids []int32
		for i := range l.Absent {
			ids = append(ids, l.Absent[i].Broker)
		}
		tail += fmt.Sprintf(" What brokers %s hold is not known: no live replica of theirs is here.", idsText(ids))
	}
	v := verdict.ChooseLeader(p)
	if anyway := verdict.Total(p.Topic, verdict.LostAnyway(p)); anyway.Partitions > 0 {
		tail = " Already lost, whoever leads: " + anyway.Phrase() + "." + tail
	}
	switch {
	case v.Class == verdict.LeaderNone:
		return levelDamage, v.Class.Word() + ": no replica among these inputs starts." + tail
	case v.Class == verdict.LeaderUnsafe, v.Class == verdict.LeaderUnproven:
		how := "it leaves a transaction open"
		if v.Lost.Partitions > 0 {
			how = "it loses " + v.Lost.Phrase()
		}
		return levelLoss, fmt.Sprintf("%s: least loss under broker %s: %s%s.%s", v.Class.Word(), best.Copy.Broker.Name, how, electionText(l), tail)
	case v.Incomplete:
		return levelWarning, fmt.Sprintf("NOT KNOWN whether broker %s is the best leader.%s", best.Copy.Broker.Name, tail)
	case v.RepairFirst:
		return levelWarning, fmt.Sprintf("REPAIR FIRST: broker %s loses nothing, but does not start with its leader-epoch-checkpoint.%s", best.Copy.Broker.Name, tail)
	case v.Forked:
		return levelWarning, fmt.Sprintf("FORKED: under broker %s a follower keeps different records, and Kafka never corrects that.%s", best.Copy.Broker.Name, tail)
	case v.EpochsMatter:
		return levelWarning, "EPOCHS: with regenerated epoch files a follower would truncate elsewhere." + tail
	case l.Best > 1 && l.Best == len(l.Candidates):
		return levelOK, "OK: any of these may lead; none loses what any copy here holds and was committed, or may have been." + tail
	}
	return levelOK, fmt.Sprintf("OK: broker %s loses nothing that any copy here holds and that was committed, or may have been%s.%s", best.Copy.Broker.Name, electionText(l), tail)
}

// electionText says how the recommended one becomes leader.
func electionText(l *incident.Leadership) string {
	switch l.Election() {
	case incident.NoElection:
		return "; it leads now"
	case incident.Automatic:
		return "; it is elected by itself once it is up"
	case incident.Preferred:
		return "; another leads now, and it is in the ISR"
	case incident.Unclean:
		if !l.Known {
			return "; whether it may be elected cleanly is not known without metadata"
		}
		return "; it is in neither ISR nor ELR, so that its election is an unclean one"
	}
	return ""
}

func (s *leadersScreen) hints() []keyHint { return []keyHint{{"enter", "what it loses"}} }

package verdict

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// LostTail is the offsets [From, To) between the end of a log and its high watermark.
type LostTail struct {
	Partition string
	From, To  int64
}

// Case is the verdict on all inputs. The zero value is ready for Add.
type Case struct {
	Question
	Coverage
	// Gone, AtRisk and Repairable total the losses of all partitions, split in the same way as by Parts.
	Gone, AtRisk, Repairable Totals
	Uncommitted              Count
	Advice                   Advice
	Crashes                  Crashes
	Extension                Extension
	Known                    Known
	Remains                  Remains
	Restart                  Restart
	Outlook                  Outlook
	Unseen                   Unseen
	Asked                    Asked
	OrderlyStop              OrderlyStop
	Offline                  Offline
	Doubts                   Doubts
	Acked                    Acked
	// Differing are the partitions for which ShowsDifference holds.
	Differing Affected
	// Closing is nil unless the inputs are an incident's folder, or were compared with earlier ones.
	Closing *Closing
	// BeforeRepair are the committed records that an applied plan has found on no replica. The totals lack them, because that
	// repair has lowered the high watermarks. It is empty if a closing check has read the earlier evidence.
	BeforeRepair []LostTail
	// Times says when the records of Gone were written, as far as that is known.
	Times Times
	// Partial counts the committed transactions that are visible only in part.
	Partial model.PartialCount
	// PassedOver has the unclean elections whose new leader is not among the inputs.
	PassedOver Events
	// UnknownEnd is set if some loss has an unknown end offset and no copy has its records.
	UnknownEnd bool
	Disks      Disks
	// Crashed is the number of partitions that are undetermined only because of a crash.
	Crashed int
	// LeftOut is the number of partitions whose losses the totals may lack, because their replicas could not be compared.
	LeftOut int
	// Visits are the brokers on which collect --tails has something to fetch, and BundleFolder is the folder to give it.
	Visits       []model.Visit
	BundleFolder string
	// NamedLeaders are the values of --leader, which collect --tails needs to find the same losses.
	NamedLeaders []string
	// needsMarkers and withOlderMarkers sum up the facts of those names.
	needsMarkers     bool
	withOlderMarkers []model.BrokerRef
	// Unread is the number of paths that could not be read, including paths in partitions.
	Unread int
	// Stalls has the partitions whose leaders hold records back from consumers.
	Stalls []*model.Stall
	// FailedOver is set if a leader was fenced and has followed another one since, which truncates what only it had.
	FailedOver bool
	// Truncated counts the records that only files of kafsck prestart have, where no leader's log can judge them.
	Truncated int64
	// LackSegments are the brokers whose logs look as if files had been removed.
	LackSegments []model.BrokerRef
	// TornCopies is the number of partitions that a hot copy leaves undetermined.
	TornCopies int
	// TornBrokers are the brokers whose copies leave them undetermined.
	TornBrokers []model.BrokerRef
	// TornFollowers is how many of those partitions are undetermined only in the copies of followers.
	TornFollowers int
	// NeedDetail is how many of those partitions are undetermined only because a bundle lacks detail.
	// RequestCount is the number of collect commands that would add the detail, and Requests has the first few.
	NeedDetail, RequestCount int
	Requests                 []model.Undetermined

	replacements, forAcks []replacement
	listed                listedFindings

	// doubt, startWarning and holdsStart are set by WithDoubt, WithStartWarning and WithHeldStart.
	doubt        string
	startWarning StartWarning
	holdsStart   bool

	status Status
	counts [classes]int // counts findings for Damaged and Warning, and partitions for the other classes
	events Events
	faults faultTimes
	// takeovers are all unclean elections, with or without a loss.
	takeovers Events
	topics    map[topicClass]Totals
}

// topicClass is a topic and a class of its losses. MaybeLost stands for Lost too.
type topicClass struct {
	topic string
	class Class
}

// Add judges a partition and counts it.
func (c *Case) Add(p *model.Partition) Partition {
	v := c.Of(p)
	c.status |= v.Status
	c.Unread += len(p.Errors)
	c.counts[v.Leader]++
	if len(p.Undetermined) > 0 {
		if slices.ContainsFunc(p.Undetermined, func(u model.Undetermined) bool { return !u.Unreadable && !u.Uncopied }) {
			c.TornCopies++
			for _, u := range p.Undetermined {
				c.TornBrokers = Union(c.TornBrokers, u.Broker)
			}
			c.addRequests(p)
			if onlyFollowersAreTorn(p) {
				c.TornFollowers++
			}
		}
		if v.Leader != Undetermined {
			c.counts[Undetermined]++
		}
	}
	c.Crashes.Add(p.Cluster, p.Topic, p.Crashes)
	facts, advice := FactsOf(p), Advise(p)
	c.Advice.Add(advice)
	c.Extension.add(p, facts)
	c.Times.add(p.Topic, facts)
	c.takeovers.addTakeovers(p, facts)
	c.Restart.add(p, facts, &advice)
	c.Seen.add(p)
	c.Asked.add(p)
	c.Unseen.Add(p)
	c.OrderlyStop.add(p)
	c.Partial = larger(c.Partial, p.Partial)
	c.Outlook.add(p, v.Leader)
	c.PassedOver.addUnjudged(p)
	c.listed.add(c.Question, p)
	c.Offline.add(p, v)
	c.Doubts.add(p, v)
	c.Acked.add(p)
	if c.ShowsDifference(p) {
		c.Differing.add(p, 0)
	}
	c.Quick.Add(p)
	if p.OpenCrash() != nil && v.Leader != Undetermined && len(p.Undetermined) == 0 {
		c.Crashed++
		c.counts[Undetermined]++
	}
	c.addLosses(p)
	c.addLeftOut(p, v)
	c.addVisits(facts)
	if r := &p.Ruling; r.Basis == model.LeaderByFlag && r.Leader != nil {
		c.NamedLeaders = append(c.NamedLeaders, fmt.Sprintf("%s=%d", p.Name, r.Leader.ID))
	}
	c.Known.Add(p)
	c.Remains.Add(p)
	c.LackSegments = Union(c.LackSegments, lackingSegments(p)...)
	c.FailedOver = c.FailedOver || p.FailedOver
	if c.LossOnly {
		if MayHaveLost(p) {
			c.counts[Differs]++
		}
		return v
	}
	if p.Stall != nil {
		c.Stalls = append(c.Stalls, p.Stall)
	}
	if len(Differences(p)) > 0 {
		c.counts[Differs]++
	}
	for i := range p.Findings {
		if f := &p.Findings[i]; !Repeats(p, f) {
			c.counts[c.FindingClass(f)]++
			if f.Code == finding.TruncatedAtStart && f.Severity > finding.Note {
				c.Truncated += f.Records
			}
		}
	}
	return v
}

func (c *Case) addLosses(p *model.Partition) {
	c.Uncommitted.Add(Total(p.Topic, p.Losses).Uncommitted)
	c.faults.onset.Add(p)
	for _, part := range Parts(p) {
		c.counts[part.Class]++
		c.Totals(part.Class).Add(part.Totals)
		if c.topics == nil {
			c.topics = map[topicClass]Totals{}
		}
		key := topicClass{p.Topic, min(part.Class, MaybeLost)}
		part.Totals.Add(c.topics[key])
		c.topics[key] = part.Totals
		if part.Class < MaybeLost {
			continue
		}
		for _, l := range part.Losses {
			wasTruncated := l.Basis == "trace" && l.Cause != model.CauseDamage && l.Cause != model.CauseLostDisks
			c.UnknownEnd = c.UnknownEnd || (wasTruncated && l.To == nil)
			c.faults.add(p, l)
		}
		c.events.AddPart(p, part)
	}
}

// addLeftOut counts a partition that could not be compared, and makes lower bounds of the totals if there is one.
func (c *Case) addLeftOut(p *model.Partition, v Partition) {
	unjudged := !p.Ruling.Judged && v.Leader == Undetermined && len(p.Losses) == 0
	lacksDetail := slices.ContainsFunc(p.Undetermined, func(u model.Undetermined) bool { return u.Collect != "" })
	if unjudged || lacksDetail || p.KeysUncompared {
		c.LeftOut++
	}
	for _, t := range []*Totals{&c.Gone, &c.AtRisk} {
		for _, count := range []*Count{&t.Committed, &t.Unproven} {
			count.AtLeast = count.AtLeast || c.LeftOut > 0 && count.Ranges > 0
		}
	}
}

// AddFindings counts findings that belong to no partition.
func (c *Case) AddFindings(list []finding.Finding) {
	c.status |= c.FindingStatus(list)
	for i := range list {
		c.counts[c.FindingClass(&list[i])]++
	}
	c.listed.addNodeFindings(c.Question, list)
	c.Restart.addNodeFindings(lists.Without(list, func(f finding.Finding) bool { return f.Severity == finding.Note }))
}

// Snapshot returns a copy, without events and topics, that another goroutine may read while c
// keeps growing.
func (c *Case) Snapshot() Case {
	s := *c
	s.events, s.PassedOver, s.topics = Events{}, Events{}, nil
	s.takeovers = Events{}
	s.Times.byTopic = nil
	s.Remains.topics = maps.Clone(c.Remains.topics)
	s.Remains.inUse = maps.Clone(c.Remains.inUse)
	s.faults.byOver = maps.Clone(c.faults.byOver)
	s.Restart.detach()
	for _, a := range []*Affected{&s.Offline.Affected, &s.Doubts.Affected, &s.Doubts.AfterCrash, &s.Differing} {
		a.detach()
	}
	s.Restart.Leads = maps.Clone(c.Restart.Leads)
	s.Restart.AbsentReplicas = maps.Clone(c.Restart.AbsentReplicas)
	return s
}

// Status returns the exit code of the verdict.
func (c *Case) Status() Status {
	s := c.Closing.addTo(StatusOfEvidence(c)) | StatusOf(len(c.BeforeRepair) > 0, false)
	return s | StatusOf(false, s == 0 && c.holdsStart)
}

// StartWarning returns the runbook's warning against a start if no fault is found, so that it is the answer.
func (c *Case) StartWarning() (w StartWarning, isAnswer bool) {
	return c.startWarning, c.startWarning.Word != "" && AboveFailOn(c).Class() == OK
}

// Class returns the worst class that applies.
func (c *Case) Class() Class { return append(c.Classes(), OK)[0] }

// Classes returns the classes that need a headline, worst first. If both Lost and MaybeLost occur, they
// share the headline of Lost.
func (c *Case) Classes() []Class {
	var out []Class
	for k := Lost; k > OK; k-- {
		if k == MaybeLost && c.counts[Lost] > 0 {
			continue
		}
		if c.counts[k] > 0 || k == NotRead && c.Unread > 0 || k == Undetermined && c.Empty {
			out = append(out, k)
		}
	}
	return out
}

// OnlyCrashed reports whether every undetermined partition is undetermined because of a crash.
func (c *Case) OnlyCrashed() bool { return c.Crashed > 0 && c.counts[Undetermined] == c.Crashed }

// HasOnlyKilledReplicas reports whether the only doubt is a past crash of partitions with one replica. No other broker, server log or
// step can show what that has lost.
func (c *Case) HasOnlyKilledReplicas() bool {
	needsMore := func(e CrashEvent) bool { return e.Pending || e.Open > e.Single }
	isOnlyDoubt := slices.Equal(c.Classes(), []Class{Undetermined}) && c.OnlyCrashed()
	return isOnlyDoubt && len(c.Restart.Stopped) == 0 && !slices.ContainsFunc(c.Crashes.List(), needsMore)
}

// Totals returns the totals that the headline of a class reports. k is a class from Repairable to Lost.
func (c *Case) Totals(k Class) *Totals {
	switch k {
	case AtRisk:
		return &c.AtRisk
	case Repairable:
		return &c.Repairable
	}
	return &c.Gone
}

// Missing totals everything that the leaders' logs lack: gone, at risk or repairable.
func (c *Case) Missing() Totals {
	t := c.Gone
	t.Add(c.AtRisk)
	t.Add(c.Repairable)
	return t
}

// Events returns the causes of the losses, the greatest loss first.
func (c *Case) Events() []Event { return c.completed(c.events.List()) }

// OtherElections returns the unclean elections that are not among Events, because no loss is known from them.
func (c *Case) OtherElections() []Event {
	return lists.Without(UncleanElections(c), IndexEvents(c.Events()).Overlaps)
}

// UncleanElections returns all unclean elections, with or without a loss.
func UncleanElections(c *Case) []Event { return c.takeovers.List() }

// Unjudged returns the events of PassedOver.
func (c *Case) Unjudged() []Event { return c.completed(c.PassedOver.List()) }

// Topic is what one topic lost.
type Topic struct {
	Name string
	Totals
}

// Topics splits Gone by topic, the greatest loss first.
func (c *Case) Topics() []Topic { return c.TopicsOf(Lost) }

// TopicsOf splits the totals of a class by topic, the greatest first. Kafka's own topics come last.
func (c *Case) TopicsOf(k Class) (out []Topic) {
	for key, t := range c.topics {
		if key.class == min(k, MaybeLost) {
			out = append(out, Topic{key.topic, t})
		}
	}
	slices.SortFunc(out, func(a, b Topic) int {
		return cmp.Or(UsersFirst(a.Name, b.Name), Compare(b.Totals, a.Totals), cmp.Compare(a.Name, b.Name))
	})
	return out
}

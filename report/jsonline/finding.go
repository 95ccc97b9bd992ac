package jsonline

import (
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/verdict/narrate"
)

type claimLine struct {
	Claim string  `json:"claim"`
	Want  *string `json:"want"`
	Got   *string `json:"got"`
}

type placeLine struct {
	File     string `json:"file"`
	Position *int64 `json:"position"`
	Length   *int64 `json:"length"`
	From     *int64 `json:"from"`
	To       *int64 `json:"to"`
}

// Finding is a "finding" line.
type Finding struct {
	Type      string       `json:"type"`
	Code      finding.Code `json:"code"`
	Severity  string       `json:"severity"`
	Partition *string      `json:"partition"`
	TopicID   *string      `json:"topicId"`
	Broker    BrokerID     `json:"broker"`
	File      *string      `json:"file"`
	Position  *int64       `json:"position"`
	Length    *int64       `json:"length"`
	From      *int64       `json:"from"`
	To        *int64       `json:"to"`
	Epoch     *int32       `json:"epoch"`
	Count     int          `json:"count"`
	Records   int64        `json:"records,omitempty"`
	Summary   string       `json:"summary"`
	Keys      []string     `json:"keys,omitempty"`
	Evidence  []claimLine  `json:"evidence"`
	Places    []placeLine  `json:"places,omitempty"`
	Kafka     string       `json:"kafka"`
	Next      string       `json:"next"`
}

// FindingOf returns the JSON line of a finding. The function broker converts the name of a broker
// to its id.
func FindingOf(f *finding.Finding, broker func(name string) BrokerID) Finding {
	l := Finding{Type: "finding", Code: f.Code, Severity: f.Severity.String(), Partition: Text(f.At.Partition), TopicID: Text(f.At.TopicID), File: Text(f.At.File),
		Position: AtLeast0(f.At.Position), Length: AtLeast0(f.At.Length), From: AtLeast0(f.At.From), To: AtLeast0(f.At.To), Epoch: AtLeast0(f.At.Epoch),
		Count: f.Count, Records: f.Records, Summary: f.Summary, Keys: f.Keys, Evidence: []claimLine{}, Kafka: narrate.KafkaDoes(f), Next: f.Next}
	if f.At.Broker != "" {
		l.Broker = broker(f.At.Broker)
	}
	for _, e := range f.Evidence {
		l.Evidence = append(l.Evidence, claimLine{e.Claim, Text(e.Want), Text(e.Got)})
	}
	for _, p := range f.Places {
		l.Places = append(l.Places, placeLine{p.File, AtLeast0(p.Position), AtLeast0(p.Length), AtLeast0(p.From), AtLeast0(p.To)})
	}
	return l
}

// PartitionFindingOf returns the line of a finding in a partition.
func PartitionFindingOf(p *model.Partition, f *finding.Finding) Finding {
	return FindingOf(f, func(name string) BrokerID { return brokerNamed(p, name) })
}

// brokerNamed returns the id of the partition's broker with this name.
func brokerNamed(p *model.Partition, name string) BrokerID {
	if p.Ruling.Leader != nil && p.Ruling.Leader.Name == name {
		return BrokerOf(*p.Ruling.Leader)
	}
	for _, c := range p.Copies {
		if c.Broker.Name == name {
			return BrokerOf(c.Broker)
		}
	}
	return name
}

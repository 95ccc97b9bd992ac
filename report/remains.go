package report

import "kafsck/verdict"

// remainsLine is one entry of a verdict's "remains".
type remainsLine struct {
	Topic         string     `json:"topic"`
	TopicID       *string    `json:"topicId"`
	Reason        string     `json:"reason"`
	Partitions    int        `json:"partitions"`
	Records       int64      `json:"records"`
	Estimated     bool       `json:"estimated"`
	HeldBy        []brokerID `json:"heldBy"`
	NameTaken     bool       `json:"nameTaken"`
	Pending       bool       `json:"pending"`
	DelayMs       *int64     `json:"delayMs"`
	DelayAssumed  bool       `json:"delayAssumed"`
	DeletedTime   *string    `json:"deletedTime"`
	DeletedTimeMs *int64     `json:"deletedTimeMs"`
	KeptUntil     *string    `json:"keptUntil"`
	KeptUntilMs   *int64     `json:"keptUntilMs"`
}

func remainsLines(r *verdict.Remains) (out []remainsLine) {
	for _, t := range r.Topics() {
		l := remainsLine{Topic: t.Topic, TopicID: text(t.TopicID), Reason: string(t.Why), Partitions: t.Partitions, Records: t.Records, Estimated: t.Estimated,
			HeldBy: brokerIDsOf(t.Brokers), NameTaken: t.NameTaken, Pending: t.Pending, DelayAssumed: t.DelayAssumed}
		if t.Queued {
			l.DelayMs = &t.DelayMs
		}
		if t.DeletedMs > 0 {
			l.DeletedTime, l.DeletedTimeMs = timestamp(t.DeletedMs)
		}
		if at := t.KeptUntilMs(); at > 0 {
			l.KeptUntil, l.KeptUntilMs = timestamp(at)
		}
		out = append(out, l)
	}
	return out
}

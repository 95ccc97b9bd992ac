package explain

import (
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/internal/words"
	"kafsck/verdict/narrate"
)

// Message is what one of Kafka's messages means.
type Message struct {
	Type  string         `json:"type"`
	Says  string         `json:"says"`
	Quote string         `json:"quote"`
	Cause string         `json:"cause"`
	Do    string         `json:"do"`
	Keep  string         `json:"keep"`
	Codes []finding.Code `json:"codes"`
}

// MessageOf returns the line of JSON for the cause that a log shows.
func MessageOf(x check.FailedStart) Message {
	m := x.Message
	return Message{Type: "message", Says: m.Says, Quote: x.Quote, Cause: m.Cause, Do: m.Do, Keep: m.Keep, Codes: m.Codes}
}

// Advice shows the cause of a message, and what to do about it.
func Advice(b *narrate.Blocks, m check.Message) {
	b.Row(2, "cause", "%s", m.Cause)
	b.Row(2, "do", "%s", m.Do)
	b.Row(2, "careful", "%s", m.Keep)
	if len(m.Codes) > 0 {
		b.Row(2, "findings", "%s", words.Join(m.Codes, ", "))
	}
}

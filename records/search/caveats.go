package search

import (
	"kafsck/internal/words"
	"kafsck/records/registry"
)

// Caveats counts the records that were tested, but lack something that the test could have used.
type Caveats struct {
	// Undecoded counts the records that were searched without their schema, and did not match. If the user has asked for
	// their decoded form, they are Untested instead.
	Undecoded int64
	// OtherFraming counts those among them that kafsck could not decode with any schema.
	OtherFraming int64
	// NoTime and NoEpoch count the records that lack the timestamp or the leader epoch by which they were filtered.
	NoTime, NoEpoch int64
}

// Add adds the counts of other records.
func (c *Caveats) Add(other Caveats) {
	c.Undecoded += other.Undecoded
	c.OtherFraming += other.OtherFraming
	c.NoTime += other.NoTime
	c.NoEpoch += other.NoEpoch
}

// AddCopy is Add for another copy of the same log, which must not multiply the counts.
func (c *Caveats) AddCopy(other Caveats) {
	c.Undecoded = max(c.Undecoded, other.Undecoded)
	c.OtherFraming = max(c.OtherFraming, other.OtherFraming)
	c.NoTime = max(c.NoTime, other.NoTime)
	c.NoEpoch = max(c.NoEpoch, other.NoEpoch)
}

// CountUnjudged counts a record that lacks what a range tests, unless the other range rules it out.
func (c *Caveats) CountUnjudged(times, epochs Range, timestamp int64, epoch int32) {
	mayBeInEpochs := epoch < 0 || epochs.Contains(int64(epoch))
	if times.Given && timestamp < 0 && mayBeInEpochs {
		c.NoTime++
	}
	if epochs.Given && epoch < 0 && times.Contains(timestamp) {
		c.NoEpoch++
	}
}

// countUndecoded counts a record whose schema could not be applied, unless that is nil.
func (c *Caveats) countUndecoded(schema *registry.Value) {
	if schema == nil {
		return
	}
	c.Undecoded++
	if schema.Framing != "" {
		c.OtherFraming++
	}
}

// Notes returns a sentence for each count, without its full stop. remedy says how to give schemas.
func (c *Caveats) Notes(remedy string) (notes []string) {
	note := func(count int64, one, many, rest string) {
		if count > 0 {
			notes = append(notes, words.Records(count)+" "+words.Plural(count, one, many)+" "+rest)
		}
	}
	note(c.Undecoded-c.OtherFraming, "with a schema was", "with a schema were", "not decoded, so only the stored bytes were searched; "+remedy)
	note(c.OtherFraming, "has", "have", "a schema in a framing that kafsck does not decode, so only texts can match there, and no numbers or field names")
	note(c.NoTime, "has", "have", "no timestamp, or one before 1970; the filter cannot tell when such a record was written")
	note(c.NoEpoch, "has", "have", "no leader epoch; the filter cannot tell in which epoch such a record was written")
	return notes
}

package logmap

import (
	"kafsck/replica/anomaly"
	"kafsck/segment"
	"kafsck/verdict/narrate"
)

// faultName says what is wrong with some bytes of a .log, and how serious that is.
type faultName struct {
	text      string
	level     narrate.Level
	isNoBatch bool
}

var goesBack = faultName{text: "offsets that go backwards", level: narrate.LevelDamage}

// faultNames has the anomalies that the map shows as damage. The end of a log is often torn or zero after a kill, so the
// verdict decides whether that matters.
var faultNames = map[anomaly.Kind]faultName{
	anomaly.BadChecksum:      {text: "damaged batch", level: narrate.LevelDamage},
	anomaly.JunkBytes:        {text: "junk", level: narrate.LevelDamage, isNoBatch: true},
	anomaly.ZeroHole:         {text: "zeros in place of batches", level: narrate.LevelDamage, isNoBatch: true},
	anomaly.ZeroTail:         {text: "zeros", level: narrate.LevelWarning, isNoBatch: true},
	anomaly.TornTail:         {text: "torn batch", level: narrate.LevelWarning, isNoBatch: true},
	anomaly.EmbeddedBatch:    {text: "embedded batch", level: narrate.LevelWarning, isNoBatch: true},
	anomaly.BaseOutOfLine:    {text: "batch with a wrong base offset", level: narrate.LevelDamage},
	anomaly.EpochOutOfLine:   {text: "batch with a wrong leader epoch", level: narrate.LevelDamage},
	anomaly.Backwards:        goesBack,
	anomaly.BelowSegment:     {text: "batch below its segment's offset", level: narrate.LevelDamage},
	anomaly.HeaderImpossible: {text: "batch with an impossible header", level: narrate.LevelDamage},
	anomaly.RecordInvalid:    {text: "batch with invalid records", level: narrate.LevelDamage},
	anomaly.CodecUnknown:     {text: "batch with an unknown codec", level: narrate.LevelDamage},
}

// kindOfFault classifies a frame that is no intact batch.
func kindOfFault(f *segment.Frame) anomaly.Kind {
	switch f.Kind {
	case segment.Zeros:
		return anomaly.ZeroTail
	case segment.Torn:
		return anomaly.TornTail
	case segment.Junk:
		return anomaly.JunkBytes
	case segment.Embedded:
		return anomaly.EmbeddedBatch
	}
	return anomaly.BadChecksum
}

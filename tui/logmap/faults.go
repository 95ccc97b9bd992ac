package logmap

import (
	"kafsck/replica/anomaly"
	"kafsck/segment"
	"kafsck/verdict/narrate"
)

// faultName says what is wrong with some bytes of a .log, and how serious that is.
type faultName struct {
	text  string
	level narrate.Level
}

var goesBack = faultName{"offsets that go backwards", narrate.LevelDamage}

// faultNames has the anomalies that the map shows as damage. The end of a log is often torn or zero after a kill, so the
// verdict decides whether that matters.
var faultNames = map[anomaly.Kind]faultName{
	anomaly.BadChecksum:      {"damaged batch", narrate.LevelDamage},
	anomaly.JunkBytes:        {"junk", narrate.LevelDamage},
	anomaly.ZeroHole:         {"zeros in place of batches", narrate.LevelDamage},
	anomaly.ZeroTail:         {"zeros", narrate.LevelWarning},
	anomaly.TornTail:         {"torn batch", narrate.LevelWarning},
	anomaly.EmbeddedBatch:    {"embedded batch", narrate.LevelWarning},
	anomaly.BaseOutOfLine:    {"batch with a wrong base offset", narrate.LevelDamage},
	anomaly.EpochOutOfLine:   {"batch with a wrong leader epoch", narrate.LevelDamage},
	anomaly.Backwards:        goesBack,
	anomaly.BelowSegment:     {"batch below its segment's offset", narrate.LevelDamage},
	anomaly.HeaderImpossible: {"batch with an impossible header", narrate.LevelDamage},
	anomaly.RecordInvalid:    {"batch with invalid records", narrate.LevelDamage},
	anomaly.CodecUnknown:     {"batch with an unknown codec", narrate.LevelDamage},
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

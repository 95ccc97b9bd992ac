package logmap

import (
	"kafsck/internal/answer/narrate"
	"kafsck/replica"
	"kafsck/segment"
)

// faultName says what is wrong with some bytes of a .log, and how serious that is.
type faultName struct {
	text  string
	level narrate.Level
}

var goesBack = faultName{"offsets that go backwards", narrate.LevelDamage}

// faultNames has the anomalies that the map shows as damage. The end of a log is often torn or zero after a kill, so the
// verdict decides whether that matters.
var faultNames = map[replica.AnomalyKind]faultName{
	replica.BadChecksum:      {"damaged batch", narrate.LevelDamage},
	replica.JunkBytes:        {"junk", narrate.LevelDamage},
	replica.ZeroHole:         {"zeros in place of batches", narrate.LevelDamage},
	replica.ZeroTail:         {"zeros", narrate.LevelWarning},
	replica.TornTail:         {"torn batch", narrate.LevelWarning},
	replica.EmbeddedBatch:    {"embedded batch", narrate.LevelWarning},
	replica.BaseOutOfLine:    {"batch with a wrong base offset", narrate.LevelDamage},
	replica.EpochOutOfLine:   {"batch with a wrong leader epoch", narrate.LevelDamage},
	replica.Backwards:        goesBack,
	replica.BelowSegment:     {"batch below its segment's offset", narrate.LevelDamage},
	replica.HeaderImpossible: {"batch with an impossible header", narrate.LevelDamage},
	replica.RecordInvalid:    {"batch with invalid records", narrate.LevelDamage},
	replica.CodecUnknown:     {"batch with an unknown codec", narrate.LevelDamage},
}

// kindOfFault classifies a frame that is no intact batch.
func kindOfFault(f *segment.Frame) replica.AnomalyKind {
	switch f.Kind {
	case segment.Zeros:
		return replica.ZeroTail
	case segment.Torn:
		return replica.TornTail
	case segment.Junk:
		return replica.JunkBytes
	case segment.Embedded:
		return replica.EmbeddedBatch
	}
	return replica.BadChecksum
}

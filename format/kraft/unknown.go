package kraft

import (
	"errors"
	"slices"

	"kafsck/internal/releases"
)

// NewestMetadataVersion is the highest level of the feature metadata.version that this package
// knows.
const NewestMetadataVersion = releases.NewestLevel

// MetadataVersion returns the last level of the feature metadata.version; ok is false without one.
func (l *Log) MetadataVersion() (level int16, ok bool) {
	list := l.Features["metadata.version"]
	if len(list) == 0 {
		return 0, false
	}
	return list[len(list)-1].Level, true
}

// UnknownRecord is a type or version of record that is newer than this package.
type UnknownRecord struct {
	APIKey, Version uint32
	// ReadAs is the known version whose layout was used, or -1 if the type is unknown.
	ReadAs int16
	// Skipped says that the type is known, but a record did not fit that layout. The history
	// after it is uncertain, as after a gap.
	Skipped bool
}

const maxUnknown = 32

func (l *Log) addUnknown(list ...UnknownRecord) {
	for _, u := range list {
		if len(l.Unknown) < maxUnknown && !slices.Contains(l.Unknown, u) {
			l.Unknown = append(l.Unknown, u)
		}
	}
}

// errNewerLayout marks a record that cannot be read although it is not damaged.
var errNewerLayout = errors.New("the record has the layout of a newer release")

// noteUnknown takes the result of DecodeRecord and returns the error to go on with. A version
// that does not fit the known layout is damage, unless metadata.version is newer too.
func (l *Log) noteUnknown(rec Record, err error) error {
	switch {
	case errors.Is(err, ErrUnknownType):
		l.addUnknown(UnknownRecord{APIKey: rec.APIKey, Version: rec.Version, ReadAs: -1})
	case rec.kind == nil || int64(rec.Version) <= int64(rec.kind.message.Max):
	case err == nil:
		l.addUnknown(UnknownRecord{APIKey: rec.APIKey, Version: rec.Version, ReadAs: rec.kind.message.Max})
	default:
		if level, _ := l.MetadataVersion(); level > NewestMetadataVersion {
			l.addUnknown(UnknownRecord{APIKey: rec.APIKey, Version: rec.Version, ReadAs: rec.kind.message.Max, Skipped: true})
			return errNewerLayout
		}
	}
	return err
}

package model

import (
	"cmp"

	"kafsck/diff"
)

// KeyCounts counts the keys of compacted topics whose latest record is lost, by what consumers now get for them.
type KeyCounts struct {
	OlderValue int64 `json:"olderValue"`
	NoValue    int64 `json:"noValue"`
	DeletedKey int64 `json:"deletedKey"`
	// IsUnknown is set if some keys could not be compared, so that the counts mean nothing.
	IsUnknown bool `json:"-" cbor:"IsUnknown,omitempty"`
}

// Count adds one key.
func (k *KeyCounts) Count(effect diff.KeyEffect) {
	switch effect {
	case diff.OlderValue:
		k.OlderValue++
	case diff.NoValue:
		k.NoValue++
	case diff.DeletedKey:
		k.DeletedKey++
	}
}

// Plus returns the sum of two counts. Either may be nil, and so is the result if both are.
func (k *KeyCounts) Plus(o *KeyCounts) *KeyCounts {
	if k == nil || o == nil {
		return cmp.Or(k, o)
	}
	return &KeyCounts{k.OlderValue + o.OlderValue, k.NoValue + o.NoValue, k.DeletedKey + o.DeletedKey, k.IsUnknown || o.IsUnknown}
}

// IfKnown returns the counts, or nil if they mean nothing. k may be nil.
func (k *KeyCounts) IfKnown() *KeyCounts {
	if k == nil || k.IsUnknown {
		return nil
	}
	return k
}

// Any reports whether some key is known to be affected. k may be nil.
func (k *KeyCounts) Any() bool { return k.IfKnown() != nil && k.OlderValue+k.NoValue+k.DeletedKey > 0 }

package clusterstate

import (
	"cmp"
	"strconv"
)

// Source says where a State was read from, and how that store numbers its changes. It is plain data,
// so that it can be saved in a shard file. The zero value describes a KRaft metadata log.
type Source struct {
	// Name identifies the files for people, such as "broker 1's metadata log (b1/__cluster_metadata-0)".
	Name string
	// Unit is the store's word for the number of a change. Empty means "metadata offset".
	Unit string
	// Hex is set if the store's own tools print these numbers in hexadecimal.
	Hex bool
}

// Position words the number of one change, such as "metadata offset 12".
func (s Source) Position(offset int64) string {
	return s.unit() + " " + s.number(offset)
}

// Positions words the half-open range [from, to), such as "metadata offsets 12–19".
func (s Source) Positions(from, to int64) string {
	if to-from <= 1 {
		return s.Position(from)
	}
	return s.Units() + " " + s.number(from) + "–" + s.number(to-1)
}

// Cite names the files and one change in them, for use as evidence.
func (s Source) Cite(offset int64) string {
	return s.Name + ", " + s.Position(offset)
}

// Units is the plural of the unit, such as "metadata offsets".
func (s Source) Units() string { return s.unit() + "s" }

func (s Source) unit() string { return cmp.Or(s.Unit, "metadata offset") }

func (s Source) number(offset int64) string {
	if s.Hex {
		return "0x" + strconv.FormatInt(offset, 16)
	}
	return strconv.FormatInt(offset, 10)
}

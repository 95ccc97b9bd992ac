package clusterstate

import (
	"cmp"
	"slices"
	"strconv"
)

// Source says where a State was read from. It is plain data, so that a shard file can hold it.
type Source struct {
	// Name identifies the files for people, such as "broker 1's metadata log (b1/__cluster_metadata-0)".
	Name string
	Numbering
	// Files says which file holds each change, in order. It is empty if Name is exact enough.
	Files []SourceFile
}

// SourceFile is a file that holds the changes after those of the previous file, up to and including an offset.
type SourceFile struct {
	Path    string
	Through int64
}

// FileOf returns the path of the file that holds a change, or Name if that is not known.
func (s Source) FileOf(offset int64) string {
	i, _ := slices.BinarySearchFunc(s.Files, offset, func(f SourceFile, offset int64) int { return cmp.Compare(f.Through, offset) })
	if i == len(s.Files) {
		return s.Name
	}
	return s.Files[i].Path
}

// Cite names the files and one change in them, for use as evidence.
func (s Source) Cite(offset int64) string {
	return s.FileOf(offset) + ", " + s.Position(offset)
}

// Numbering says how a store numbers its changes. A result that holds such a number carries its
// Numbering too, so that it can be printed on its own. The zero value describes a KRaft metadata log.
type Numbering struct {
	// Unit is the store's word for the number of a change. Empty means "metadata offset".
	Unit string
	// Hex is set if the store's own tools print these numbers in hexadecimal.
	Hex bool
}

// Position formats the number of one change, such as "metadata offset 12".
func (s Numbering) Position(offset int64) string {
	return s.unit() + " " + s.Number(offset)
}

// Positions formats the half-open range [from, to), such as "metadata offsets 12–19".
func (s Numbering) Positions(from, to int64) string {
	if to-from <= 1 {
		return s.Position(from)
	}
	return s.Units() + " " + s.Number(from) + "–" + s.Number(to-1)
}

// Units is the plural of the unit, such as "metadata offsets".
func (s Numbering) Units() string { return s.unit() + "s" }

func (s Numbering) unit() string { return cmp.Or(s.Unit, "metadata offset") }

// Number formats the number of a change as the store's own tools do.
func (s Numbering) Number(offset int64) string {
	if s.Hex {
		return "0x" + strconv.FormatInt(offset, 16)
	}
	return strconv.FormatInt(offset, 10)
}

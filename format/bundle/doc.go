// Package bundle reads and writes the file that kafsck collect makes of a broker's disks.
//
// Its types and tables are the format that docs/formats/bundle.md describes, and deliberately not
// those that the rest of kafsck works with: a released bundle must open in every later release.
// Raise [Version] for any change that an older reader must not ignore.
//
// A checksum proves that a bundle is unchanged, not who wrote it, so every size and reference is
// checked before it is used.
package bundle

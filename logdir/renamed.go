package logdir

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"kafsck/format/archive"
	"kafsck/internal/lazy"
	"kafsck/internal/lists"
)

// recovers reports whether compressed and renamed files are read in place of their originals.
func (d *discovery) recovers() bool { return d.Opener != nil && !d.AsBroker }

// ownName is the name that a broker would have given the file.
func (e *entry) ownName() string { return cmp.Or(e.standsFor, e.name) }

func (f *folder) entry(name string) *entry {
	if i, ok := slices.BinarySearchFunc(f.entries, name, func(e entry, name string) int { return cmp.Compare(e.name, name) }); ok {
		return &f.entries[i]
	}
	return nil
}

// uncompressedName returns X for X.gz, X.zst, X.bz2 and X.xz, if X is a name of Kafka's.
func uncompressedName(name string) (string, bool) {
	ext := path.Ext(name)
	stem := strings.TrimSuffix(name, ext)
	return stem, slices.Contains([]string{".gz", ".zst", ".bz2", ".xz"}, strings.ToLower(ext)) && KnownName(stem)
}

// recoverFiles lets compressed files and renamed segments stand in for files that f lacks.
func (d *discovery) recoverFiles(f *folder) {
	claims := map[string][]*entry{}
	for i := range f.entries {
		e := &f.entries[i]
		if name := d.missingName(f, e); name != "" {
			lists.AppendAt(claims, name, e)
		}
	}
	for name, list := range claims {
		if len(list) > 1 {
			continue // only the user can say which one is right, so all are reported as not read
		}
		e := list[0]
		if d.inspect(f, e).compressed {
			d.expand(f, e)
		}
		e.standsFor = name
		if empty := f.entry(name); empty != nil {
			empty.replacedBy = e.name
		}
	}
}

// missingName returns the name of the missing or emptied file that e holds the content of, or "".
func (d *discovery) missingName(f *folder, e *entry) string {
	if name, ok := uncompressedName(e.name); ok && f.entry(name) == nil && d.inspect(f, e).compressed {
		return name
	}
	c := d.inspect(f, e)
	if !c.segment || c.firstOffset < 0 {
		return ""
	}
	stem := fmt.Sprintf("%020d", baseOf(e.name, c))
	// An index or an empty .log shows that the segment belongs here. Without one the file may be
	// an old copy of a segment that retention has removed.
	log := f.entry(stem + ".log")
	if log != nil && log.info != nil && log.info.Size() == 0 && namedBase(e.name) >= 0 && rotatedName().MatchString(e.name) ||
		log == nil && f.entry(stem+".index") != nil {
		return stem + ".log"
	}
	return ""
}

// rotatedName matches what logrotate makes of a name. Any other copy beside an empty segment may
// have been made before the broker truncated it.
var rotatedName = lazy.Regexp(`\.log([-._][-_\d]+)?(\.(gz|zst|bz2|xz))?$`)

func baseOf(name string, c content) int64 {
	if base := namedBase(name); base >= 0 {
		return base
	}
	return c.firstOffset
}

// recoverSingle recognises a file that is itself a PATH.
func (d *discovery) recoverSingle(f *folder, e *entry) {
	c := d.inspect(f, e)
	if name, ok := uncompressedName(e.name); ok && c.compressed {
		e.standsFor = name
	} else if c.segment {
		e.standsFor = fmt.Sprintf("%020d.log", baseOf(e.name, c))
	}
	if name := parseFileName(e.ownName()); d.DeletedSegments && name.kind == KindLog && name.suffix == Deleted {
		e.standsFor = strings.TrimSuffix(e.ownName(), Deleted.String())
	}
	if c.compressed {
		d.expand(f, e)
	}
}

// redundant reports whether e is a copy of a segment beside it, or of its start.
func (d *discovery) redundant(f *folder, e *entry) bool {
	original, err := f.open(fmt.Sprintf("%020d.log", baseOf(e.name, d.inspect(f, e))))
	if err != nil {
		return false
	}
	defer original.Close()
	file, err := f.open(e.name)
	if err != nil {
		return false
	}
	defer file.Close()
	r, _, err := archive.Decompress(io.NewSectionReader(file, 0, e.info.Size()))
	mine, theirs := make([]byte, 64<<10), make([]byte, 64<<10)
	for pos := int64(0); err == nil; {
		var n int
		n, err = r.Read(mine)
		if k, _ := original.ReadAt(theirs[:n], pos); !bytes.Equal(mine[:n], theirs[:k]) {
			return false
		}
		pos += int64(n)
	}
	return err == io.EOF
}

var partitionNumber = lazy.Regexp(`-\d+`)

// setAsideName reads the partition out of a name such as orders-0.bak or "orders-0 (copy)". Of
// several readings it prefers one that names a directory in beside.
func setAsideName(name string, beside *folder) (dn DirName, ok bool) {
	for _, at := range slices.Backward(partitionNumber().FindAllStringIndex(name, -1)) {
		reading, err := ParseDirName(name[:at[1]])
		if err != nil {
			continue
		}
		reading.State = Stray
		if beside.entry(name[:at[1]]) != nil {
			return reading, true
		}
		if !ok {
			dn, ok = reading, true
		}
	}
	return dn, ok
}

// setAside loads a partition directory that somebody renamed, because it may hold lost records.
func (d *discovery) setAside(ld *LogDir, f *folder, e *entry) bool {
	dn, ok := setAsideName(e.name, f)
	if !ok || !d.recovers() || dn.Topic == MetadataTopic || repairFolder().MatchString(e.name) {
		return false
	}
	child := d.listChild(f, e)
	if child.kind() != partitionFolder {
		return false
	}
	d.report(child)
	p := d.partition(child, dn)
	p.Renamed = true
	d.addPartition(ld, p)
	return true
}

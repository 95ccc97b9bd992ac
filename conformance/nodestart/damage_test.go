//go:build broker

package nodestart

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/wire"
)

const metadata = "__cluster_metadata-0"

// damager does one random damage to a cluster.
type damager struct {
	t *testing.T
	*rand.Rand
}

func pick[T any](d damager, list ...T) T { return list[d.IntN(len(list))] }

// damage changes a cluster and says how.
func (d damager) damage(c cluster) string {
	for {
		dir := pick(d, c.logDirs(pick(d, c.nodes()...))...)
		pattern := pick(d, "meta.properties", "meta.properties", "meta.properties", "bootstrap.checkpoint", "*/partition.metadata",
			metadata+"/*.log", metadata+"/*.log", metadata+"/*.log", metadata+"/*.log", metadata+"/*.checkpoint", metadata+"/*.checkpoint", metadata+"/*.checkpoint",
			metadata+"/quorum-state", metadata+"/quorum-state", metadata+"/leader-epoch-checkpoint", metadata+pick(d, "/*index", "/*.snapshot"), metadata+pick(d, "", "/*"))
		files, err := filepath.Glob(filepath.Join(dir, pattern))
		must(d.t, err)
		if len(files) == 0 {
			continue
		}
		if pattern == metadata || pattern == metadata+"/*" || strings.HasPrefix(pattern, metadata) && d.IntN(12) == 0 {
			for _, f := range files {
				must(d.t, os.RemoveAll(f))
			}
			return strings.TrimPrefix(dir, c.dir) + "/" + pattern + " removed"
		}
		file := pick(d, pick(d, files...), files[len(files)-1]) // the newest file matters most
		if how := d.damageFile(file); how != "" {
			return strings.TrimPrefix(file, c.dir) + " " + how
		}
	}
}

// damageFile returns "" if it changed nothing.
func (d damager) damageFile(file string) (how string) {
	old, err := os.ReadFile(file)
	must(d.t, err)
	if len(old) == 0 || d.IntN(8) == 0 {
		must(d.t, os.Remove(file))
		return "removed"
	}
	change := d.damageBytes
	switch filepath.Ext(file) {
	case ".log", ".checkpoint":
		change = pick(d, change, d.damageBatch)
	case ".properties", ".metadata", "":
		change = pick(d, change, d.damageValue)
	}
	b, how := change(slices.Clone(old))
	if slices.Equal(b, old) {
		return ""
	}
	must(d.t, os.WriteFile(file, b, 0o644))
	return how
}

func (d damager) damageBytes(b []byte) ([]byte, string) {
	at := d.IntN(len(b))
	switch d.IntN(7) {
	case 0:
		return nil, "emptied"
	case 1:
		return b[:at], fmt.Sprintf("cut to %d of %d bytes", at, len(b))
	case 2:
		return make([]byte, len(b)), "filled with zeros"
	case 3:
		clear(b[at:min(at+512, len(b))])
		return b, fmt.Sprintf("has up to 512 zeros from byte %d of %d", at, len(b))
	case 4:
		n := pick(d, 8, 100, 4096)
		return append(b, make([]byte, n)...), fmt.Sprintf("has %d zeros appended", n)
	}
	bit := d.IntN(8)
	b[at] ^= 1 << bit
	return b, fmt.Sprintf("has bit %d of byte %d of %d flipped", bit, at, len(b))
}

func batchStarts(b []byte) (starts []int) {
	for at := 0; at < len(b); at += 12 + int(binary.BigEndian.Uint32(b[at+8:])) {
		starts = append(starts, at)
	}
	return starts
}

// damageBatch does what no checksum detects.
func (d damager) damageBatch(b []byte) ([]byte, string) {
	starts := batchStarts(b)
	i := d.IntN(len(starts))
	at, which := starts[i], fmt.Sprintf("batch %d of %d", i+1, len(starts))
	if d.IntN(3) == 0 {
		return b[:at], "cut before " + which
	}
	field, bit := pick(d, 7, 6, 11, 15, 16), d.IntN(8) // base offset, length, epoch, magic
	b[at+field] ^= 1 << bit
	return b, fmt.Sprintf("has bit %d of header byte %d flipped in %s", bit, field, which)
}

var setting = regexp.MustCompile(`(?m)(^[a-z._]+(?:=|: )|"\w+":"?|^\d+ )([\w-]+)`)

// damageValue removes a setting or gives it another plausible value.
func (d damager) damageValue(b []byte) ([]byte, string) {
	m := pick(d, setting.FindAllSubmatchIndex(b, -1)...)
	if d.IntN(4) == 0 {
		return slices.Concat(b[:m[0]], b[m[1]:]), fmt.Sprintf("lacks %s", b[m[0]:m[1]])
	}
	value := pick(d, "0", "1", "2", "7", "-1", "")
	if m[5]-m[4] == len(wire.UUID{}.String()) {
		other := wire.UUID{0: 1}
		binary.BigEndian.PutUint64(other[8:], d.Uint64())
		value = pick(d, other.String(), other.String(), wire.UUID{}.String(), "")
	}
	return slices.Concat(b[:m[4]], []byte(value), b[m[5]:]), fmt.Sprintf("has %q in %s", value, b[m[0]:m[1]])
}

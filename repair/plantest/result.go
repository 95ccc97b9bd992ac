package plantest

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"kafsck/internal/words"
	"kafsck/repair/plan"
)

// Result draws the log of t-0 in a root of the plan, as it is after all actions.
func (d *Disks) Result(p *plan.Plan, root int) string {
	files := map[string][]string{} // the batches of each file
	for name, f := range d.Files {
		if file, ok := strings.CutPrefix(name, p.Roots[root].Name+"/"); ok && strings.Contains(file, ".log") {
			files[file] = drawBatches(f.Data, "")
		}
	}
	for _, a := range p.Actions {
		for _, e := range a.Edits {
			switch {
			case a.Root != root:
			case e.Op == plan.Remove:
				delete(files, e.File)
			case e.Op == plan.Compose || e.Op == plan.Generate:
				files[e.File] = d.drawEdit(p, root, e)
			}
		}
	}
	var out []string
	for _, name := range slices.Sorted(maps.Keys(files)) {
		base, err := strconv.Atoi(strings.TrimSuffix(strings.TrimPrefix(name, "t-0/"), ".log"))
		if batches := files[name]; err == nil && path.Dir(name) == "t-0" {
			first := -1
			fmt.Sscanf(strings.Join(batches, " "), "%d", &first)
			out = append(append(out, words.If(first == base, "|", fmt.Sprint("|", base))), batches...)
		}
	}
	return strings.TrimPrefix(strings.Join(out, " "), "| ")
}

func (d *Disks) drawEdit(p *plan.Plan, root int, e plan.Edit) (batches []string) {
	for _, x := range e.Pieces {
		from := p.Roots[x.Root]
		data := d.Files[from.Name+"/"+x.File].Data[x.Position:][:x.Length]
		batches = append(batches, drawBatches(data, words.If(x.Root == root, "", fmt.Sprint("<", *from.Broker)))...)
	}
	for _, b := range e.Batches {
		batches = append(batches, fmt.Sprint(b.Offset, "+"))
	}
	return batches
}

// drawBatches follows the lengths of batches in format 2. It draws anything else as junk.
func drawBatches(data []byte, suffix string) (out []string) {
	const headerSize, afterCRC = 61, 21
	be := binary.BigEndian
	for len(data) > 0 {
		if len(data) < headerSize || data[16] != 2 || int(be.Uint32(data[8:])) > len(data)-12 {
			return append(out, "junk")
		}
		base, size := int64(be.Uint64(data)), 12+be.Uint32(data[8:])
		text := fmt.Sprint(base)
		if delta := be.Uint32(data[23:]); delta > 0 {
			text += fmt.Sprint("-", base+int64(delta))
		}
		if crc32.Checksum(data[afterCRC:size], crc32.MakeTable(crc32.Castagnoli)) != be.Uint32(data[17:]) {
			text += "!"
		}
		out, data = append(out, text+suffix), data[size:]
	}
	return out
}

// Losses draws lost offsets, each range with the brokers that still have it: "10-19[2 3] 30-39[]".
func Losses(list []plan.PlanLoss) string {
	var out []string
	for _, l := range list {
		out = append(out, fmt.Sprintf("%d-%d%v", l.From, l.To-1, l.HeldBy))
	}
	return strings.Join(out, " ")
}

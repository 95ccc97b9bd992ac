package carve

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"kafsck/broker"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
)

// CarvePlanOptions configures Carving.Plan.
type CarvePlanOptions struct {
	Kafsck string
	Kafka  broker.Version
	Now    time.Time
}

// Plan writes each log unchanged into its own partition directory. There is no log directory around them,
// because the broker is unknown. Embedded batches and lone messages go to lost+found.
//
//	disk.img, a source                          OUT/salvaged/
//	  | piece | piece |      | piece |   --->     orders-0/  00000000000000000000.log  .index …
//	     orders-0  log 2       orders-0           carved-0/  00000000000000000512.log  .index …
//
// It needs the file's SHA-256, so the whole file must have been read.
func (t *Carving) Plan(opt CarvePlanOptions) (*plan.Plan, error) {
	if t.SHA256 == "" {
		return nil, fmt.Errorf("%s: a plan needs the file's SHA-256, but the file was not read completely", t.File)
	}
	p := assemble.NewPlan(opt.Kafsck, opt.Kafka, opt.Now)
	name := filepath.Base(t.File)
	source := plan.Root{Name: sourceName(name), Path: t.File, Source: true, File: true}
	p.Roots = []plan.Root{{Name: "salvaged", New: true, Partition: true}, source}
	p.Inputs = []plan.PlanInput{{Root: 1, File: name, Size: t.Size, SHA256: t.SHA256}}
	p.Salvaged = &plan.Salvaged{Type: "salvage", Version: 1, Partitions: []plan.SalvagedPartition{}}
	ids := t.topicIDs()
	for l := range lists.Pointers(t.Logs) {
		n := l.newLog(name, t.SHA256, ids)
		root := 0
		if l.Place > 0 { // the source is root 1
			for root = l.Place + 1; len(p.Roots) <= root; {
				p.Roots = append(p.Roots, plan.Root{Name: assemble.ResultName(len(p.Roots) - 1), New: true, Partition: true})
			}
		}
		a := plan.Action{Kind: plan.SalvageLog, Root: root, Partition: l.Dir, Dir: l.Dir,
			Does:  fmt.Sprintf("%s of %s, offsets %d–%d, from %s", words.Batches(l.Batches), l.label(), l.From, l.To-1, words.Quantity(len(l.Pieces), "place")),
			Why:   "their CRCs are valid; " + l.reason(),
			Edits: n.Edits(true)}
		assemble.AddAction(p, a)
		p.Promises = append(p.Promises, n.Promise(root))
		p.Salvaged.Partitions = append(p.Salvaged.Partitions, l.salvaged(t.File, root))
	}
	if keep := t.keepExcluded(p, name); len(keep) > 0 {
		assemble.AddAction(p, plan.Action{Kind: plan.SalvageLog, Edits: keep,
			Does: words.Quantity(len(keep), "run") + " of batches that belong to no log, saved in lost+found",
			Why:  "they are metadata snapshots, are inside damaged batches, have unconfirmed offsets, or are too small for their CRC to prove anything"})
	}
	assemble.LinkPromises(p)
	if err := assemble.SetContentID(p); err != nil {
		return nil, err
	}
	return p, p.Validate()
}

// sourceName is the name of the file among the roots of the plan, and in lost+found.
func sourceName(name string) string {
	if !plan.IsRelative(name) || strings.HasPrefix(name, "salvaged") || slices.Contains(plan.ReservedNames, name) {
		return "scanned"
	}
	return name
}

func (l *CarvedLog) label() string {
	if l.Partition != "" {
		return l.Partition
	}
	return fmt.Sprintf("log %d", l.Number)
}

func (l *CarvedLog) reason() string {
	switch {
	case l.Named != "":
		return l.Named
	case len(l.Pieces) == 1:
		return "the batches are adjacent in the file; their partition is unknown"
	}
	return "their offsets follow each other; their partition is unknown"
}

// topicIDs returns the known topic ids by topic name.
func (t *Carving) topicIDs() map[string]string {
	ids := map[string]string{}
	for l := range lists.Pointers(t.Logs) {
		if d, err := logdir.ParseDirName(l.Dir); err == nil && l.Partition == l.Dir && l.TopicID != "" {
			ids[d.Topic] = l.TopicID
		}
	}
	return ids
}

// newLog distributes a log's pieces over segments. sum is the file's SHA-256. All directories of a topic must
// get the same id, even a made-up one.
func (l *CarvedLog) newLog(file, sum string, ids map[string]string) assemble.NewLog {
	d, _ := logdir.ParseDirName(l.Dir)
	n := assemble.NewLog{Topic: d.Topic, Partition: d.Partition, Epochs: l.Epochs, Start: l.From, End: l.To}
	if n.TopicID = l.TopicID; l.Partition != l.Dir || n.TopicID == "" {
		n.TopicID = madeUpID(sum, d.Topic) // a broker treats a directory without a topic id as stray
		if id := ids[d.Topic]; id != "" && l.Partition == l.Dir {
			n.TopicID = id
		}
	}
	for _, p := range l.Pieces {
		r := p.run
		n.Snapshots = n.Snapshots || r.producers
		if len(n.Segments) == 0 || n.Segments.Last().Size+p.Len > assemble.MaxSegmentBytes || !assemble.Indexable(n.Segments.Last().Base, p.To) {
			n.Segments.At(p.From)
		}
		s := n.Segments.Last()
		s.Markers = s.Markers || r.markers
		s.Add(plan.Piece{Root: 1, File: file, Position: p.Pos, Length: p.Len})
	}
	return n
}

// salvaged returns the log's entry in the gap list.
func (l *CarvedLog) salvaged(file string, root int) plan.SalvagedPartition {
	s := plan.SalvagedPartition{Partition: l.Dir, TopicID: l.TopicID, Root: root, Dir: l.Dir, Line: -1, Why: "recovered from " + file + "; " + l.reason(), LogStartOffset: l.From, LogEndOffset: l.To,
		Batches: l.Batches, Bytes: l.Bytes, Copies: []plan.SalvagedOf{}, Gaps: []plan.Gap{}, Cleaned: int(l.Cleaned), Open: []plan.OpenTxn{}, Notes: slices.Concat(l.Assumed, l.Doubts)}
	if l.Partition != l.Dir || l.TopicID == "" {
		s.Notes = append(s.Notes, "the topic id in partition.metadata is generated, because a broker needs one")
	}
	if l.Magic[0] == 2 {
		s.Records = new(l.Records)
	}
	s.Epochs = assemble.EpochPairs(l.Epochs)
	for _, h := range l.Holes {
		g := plan.Gap{From: h.From, To: h.To, Why: plan.GapMissing, Has: []plan.GapHas{}}
		if h.Damaged >= 0 {
			g.Why = plan.GapDamaged
		}
		s.Gaps = append(s.Gaps, g)
	}
	return s
}

// keepExcluded returns the edits that save the pieces outside any log.
func (t *Carving) keepExcluded(p *plan.Plan, name string) (out []plan.Edit) {
	for a := range lists.Pointers(t.Apart) {
		x := plan.Piece{Root: 1, File: name, Position: a.Pos, Length: a.Len}
		k := &plan.Kept{From: &a.From, To: &a.To, Why: fmt.Sprintf("embedded: it is inside a damaged batch at position %d, so it is part of a record's value", a.Outer)}
		if a.Snapshot {
			k.Why = "a snapshot of the cluster metadata, not a log"
		}
		if a.Loose {
			k.Why = "its base offset may come from an unrelated file system block, and no adjacent batch confirms it"
		}
		if a.Amid {
			k.Why = "it may be a record's value, because it is surrounded by unreadable bytes and no offset is missing there"
		}
		if a.Lone {
			k.Why = "an isolated message of format 0 or 1, too small for its CRC to prove that it is real"
		}
		out = append(out, plan.Edit{Op: plan.Keep, File: plan.KeptAs(&p.Roots[1], x, t.Size), Pieces: []plan.Piece{x}, Kept: k})
	}
	return out
}

// madeUpID derives a repeatable topic id from the file and the topic name. Like those of Kafka's
// Uuid.randomUuid, it never begins with a dash.
func madeUpID(sum, topic string) string {
	for id := sha256.Sum256([]byte("topic id\x00" + sum + "\x00" + topic)); ; id = sha256.Sum256(id[:]) {
		u := id[:16:16]
		u[6], u[8] = u[6]&0x0f|0x40, u[8]&0x3f|0x80
		if s := base64.RawURLEncoding.EncodeToString(u); s[0] != '-' {
			return s
		}
	}
}

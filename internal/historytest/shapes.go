package historytest

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Shape is a way in which people bring the files of a cluster.
type Shape string

// The shapes. Without makes the others.
const (
	Complete   Shape = "complete"
	NoMetadata Shape = "no-metadata"
	Bundles    Shape = "bundles"
	Quick      Shape = "quick"
	Renamed    Shape = "renamed" // only the folders of orders-0, under other names
	Newest     Shape = "newest"  // only the newest segment of each replica
)

// asked has the disks of one broker, and the answer of the running cluster. Only a closed loop can ask for it.
const asked Shape = "asked"

// Without is the shape that lacks the disk of one broker.
func Without(broker int) Shape { return Shape(fmt.Sprint("without-", broker)) }

// Kind is the name of the shape without the broker.
func (s Shape) Kind() string {
	if strings.HasPrefix(string(s), "without-") {
		return "without-a-broker"
	}
	return string(s)
}

// hasMetadata reports whether the shape has the metadata up to their end. Those of a stopped broker end earlier.
func (s Shape) hasMetadata() bool { return s != NoMetadata && s != Renamed && s != asked }

// hasAllFiles reports whether the shape comes from the complete disks.
func (s Shape) hasAllFiles() bool { return s == Complete || s == Bundles || s == Quick }

// showsLeader reports whether the shape shows which broker leads a partition, and has that broker's segment for an offset.
func (s Shape) showsLeader(p *Partition, offset int64) bool {
	if s == asked {
		return p.Serving
	}
	isLeftOut := func(b Broker) bool { return b.ID == p.Leader && offset < b.ActiveBase }
	lacksSegment := s == Newest && slices.ContainsFunc(p.Brokers, isLeftOut)
	return s.hasMetadata() && s != Without(p.Leader) && !lacksSegment
}

func (t *Truth) partitionsIn(shape Shape) []*Partition {
	if shape == Renamed {
		return []*Partition{t.Orders()}
	}
	return t.Partitions
}

// Shapes returns the shapes other than Complete that have any log of orders-0.
func (t *Truth) Shapes() (shapes, withoutBroker []Shape) {
	for _, b := range t.Orders().Brokers {
		if b.HasLog() {
			withoutBroker = append(withoutBroker, Without(b.ID))
		}
	}
	if len(withoutBroker) > 0 {
		shapes = []Shape{NoMetadata, Bundles, Quick, Renamed, Newest}
	}
	if len(withoutBroker) == 1 {
		return shapes, nil
	}
	return shapes, withoutBroker
}

// arrange puts the files of a shape into the new folder dir, and returns the arguments for the verdict.
func (h *History) arrange(shape Shape, dir string) ([]string, error) {
	switch shape {
	case Complete:
		return []string{h.Disks}, nil
	case Quick:
		return []string{"--quick", h.Disks}, nil
	case Bundles:
		return []string{dir}, Collect(h.Kafsck, h.Disks, dir)
	case Renamed:
		return h.rename(dir)
	}
	return []string{dir}, Link(h.Disks, dir, func(path string) bool { return h.leavesOut(shape, path) })
}

func (h *History) leavesOut(shape Shape, path string) bool {
	name := filepath.Base(path)
	if shape == NoMetadata {
		return name == "__cluster_metadata-0" || strings.HasPrefix(name, "controller-")
	}
	for _, p := range h.Partitions {
		for _, b := range p.Brokers {
			switch {
			case shape == Without(b.ID):
				return path == b.Root(h.Disks)
			case shape == Newest && b.HasLog() && filepath.Dir(path) == filepath.Join(h.Disks, b.Dir):
				return name < fmt.Sprintf("%020d", b.ActiveBase)
			}
		}
	}
	return false
}

// Collect puts a bundle of each node among some disks into a folder.
func Collect(kafsck Kafsck, disks, dir string) error {
	nodes, err := os.ReadDir(disks)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	for _, node := range nodes {
		if filepath.Ext(node.Name()) != "" {
			continue // the backup of a repair
		}
		out, err := kafsck("collect", filepath.Join(disks, node.Name()), "--out", filepath.Join(dir, node.Name()+".kafsck"))
		if err != nil {
			return err
		}
		if out.Code != 0 {
			return fmt.Errorf("collect on %s exits with %d, want 0: %s", node.Name(), out.Code, out.Stderr)
		}
	}
	return nil
}

func (h *History) rename(dir string) ([]string, error) {
	var folders []string
	for i, b := range h.Orders().Brokers {
		if !b.HasLog() {
			continue
		}
		folder := filepath.Join(dir, string(rune('a'+i)))
		if err := Link(filepath.Join(h.Disks, b.Dir), folder, nil); err != nil {
			return nil, err
		}
		folders = append(folders, folder)
	}
	return folders, nil
}

// Link copies a folder by hard links, which keep the times of its files. leaveOut may be nil.
func Link(from, to string, leaveOut func(path string) bool) error {
	return filepath.WalkDir(from, func(path string, entry fs.DirEntry, err error) error {
		target := to + strings.TrimPrefix(path, from)
		isLeftOut := leaveOut != nil && leaveOut(path)
		switch {
		case err != nil:
			return err
		case isLeftOut && entry.IsDir():
			return fs.SkipDir
		case isLeftOut:
			return nil
		case entry.IsDir():
			return os.MkdirAll(target, 0o755)
		}
		return os.Link(path, target)
	})
}

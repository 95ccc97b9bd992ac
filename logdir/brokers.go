package logdir

import (
	"cmp"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"kafsck/format/archive"
	"kafsck/format/checkpoint"
	"kafsck/internal/lazy"
	"kafsck/internal/lists"
	"kafsck/internal/wire"
	"kafsck/internal/words"
)

// identity is what is known about the broker of one log directory.
type identity struct {
	id        int32
	known     bool
	source    string
	name      string
	clusterID string
	dirID     string
	disk      bool // the folder's name only says which disk it is
	isTyped   bool // name is that of a single log, as the user has typed it
}

// diskName matches folder names that distinguish the disks of one broker, rather than brokers.
var diskName = lazy.Regexp(`(?i)^(d|data|disks?|dir|log-?dirs?|logs?|kafka-(data|logs)|vol(ume)?|mount|mnt|ssd|nvme)[-_.]?[0-9]*$`)

// copyName matches folder names that people give to a second copy.
var copyName = lazy.Regexp(`(?i)(\b|_)(before|after|bak|backup|copy|orig)\b`)

// identify takes a broker's identity from meta.properties or from Options.BrokerIDs. For its name, it uses the
// folders above a PATH, but never looks into them.
func (d *discovery) identify(fd *found) identity {
	var is identity
	is.name, is.disk = folderName(fd.name)
	if name := d.ownName(fd); name != "" {
		is = identity{name: name, isTyped: true}
	}
	asked := d.askedID(fd)
	if meta := fd.Meta; meta != nil {
		is.clusterID, is.dirID = trustedClusterID(meta), meta.DirectoryID
		if meta.HasNodeID {
			is.id, is.known, is.source = meta.NodeID, true, "meta.properties"
			if asked != nil && asked.ID != meta.NodeID {
				d.note(NoteBroker, []string{fd.Path}, "%q is broker %d according to its meta.properties, so --broker %d=%q was ignored", fd.Path, meta.NodeID, asked.ID, asked.Path)
			}
			return is
		}
	}
	if asked != nil {
		is.id, is.known, is.source = asked.ID, true, "--broker"
	}
	return is
}

// folderName returns the nearest folder name that is not just a disk's name. If there is none, it returns the nearest
// name, which then does not identify a broker.
func folderName(full string) (name string, disk bool) {
	parts := strings.FieldsFunc(full, func(r rune) bool { return r == '/' })
	slices.Reverse(parts)
	for i, p := range parts {
		if p = archive.Stem(p); !diskName().MatchString(p) {
			return p, i > 0
		}
	}
	if len(parts) == 0 {
		return "root", false
	}
	return parts[0], true
}

// askedID returns the entry of Options.BrokerIDs with the longest path that is or contains the log
// directory.
func (d *discovery) askedID(fd *found) *BrokerID {
	var best *BrokerID
	length := -1
	for i := range d.BrokerIDs {
		b := &d.BrokerIDs[i]
		shown := path.Clean(filepath.ToSlash(b.Path))
		full := ""
		if fd.HostPath != "" || fd.in.host != "" {
			if abs, err := filepath.Abs(b.Path); err == nil {
				full = filepath.ToSlash(abs)
			}
		}
		n := -1
		if contains(shown, fd.Path) {
			n = len(shown)
		}
		for _, p := range fd.Partitions {
			if contains(shown, p.Dir) && fd.Partial {
				n = max(n, len(shown))
			}
		}
		for _, p := range fd.paths {
			if full != "" && p != "" && contains(full, p) {
				n = max(n, len(full))
			}
		}
		if n < 0 {
			continue
		}
		d.used[i] = true
		if n > length {
			best, length = b, n
		}
	}
	return best
}

// contains reports whether p is dir or is below it.
func contains(dir, p string) bool {
	return p == dir || dir == "/" || strings.HasPrefix(p, dir+"/")
}

// assignBrokers joins log directories into brokers. Directories of one id and cluster are disks of
// one broker
//
//   - if their directory.id differ, wherever they lie;
//   - if one has none (before 3.7), when they lie side by side in one folder, or when each is a PATH
//     of its own and no live partition is on both.
//
// Otherwise they are copies of the same disk, for example from two moments, and remain separate brokers with the same
// id. Two directories with the same directory.id are always such copies.
func (d *discovery) assignBrokers() {
	members := map[*Broker][]member{}
	all := make([]member, 0, len(d.dirs))
	for _, fd := range d.dirs {
		fd.sort()
		fd.Input = fd.in.given
		all = append(all, member{fd, d.identify(fd)})
	}
	identifyByNames(all)
	d.identifyDisks(all)
	nameReplicasApart(all)
	for _, m := range all {
		fd := m.fd
		var home *Broker
		noted := false // a directory with many copies gets one note for each copy
		is := &m.is
		for _, b := range d.Brokers {
			if !sameNode(b, m.is) {
				continue
			}
			why := ""
			for _, other := range members[b] {
				if why = apart(m, other); why != "" {
					break
				}
			}
			if why == "" {
				home = b
				break
			}
			if is.known && !noted {
				noted = true
				other := members[b][0].fd.LogDir
				d.note(NoteDuplicate, []string{other.Path, fd.Path}, "%q and %q both have broker id %d and are treated as separate copies: %s", other.Path, fd.Path, is.id, why)
			}
		}
		if home == nil {
			home = &Broker{ID: is.id, IDKnown: is.known, IDSource: is.source, Name: is.name, ClusterID: is.clusterID}
			d.Brokers = append(d.Brokers, home)
		}
		home.ClusterID = cmp.Or(home.ClusterID, is.clusterID)
		home.Dirs = append(home.Dirs, fd.LogDir)
		fd.Broker = home
		lists.AppendAt(members, home, m)
	}
	d.noteClusters()
	slices.SortStableFunc(d.Brokers, func(a, b *Broker) int {
		switch {
		case a.IDKnown != b.IDKnown:
			if a.IDKnown {
				return -1
			}
			return 1
		case a.IDKnown:
			return cmp.Compare(a.ID, b.ID)
		}
		return cmp.Compare(a.Name, b.Name)
	})
}

// sameNode reports whether an identity may belong to the broker. The ids must be equal, or both unknown with the same
// name, and the clusters must not differ.
func sameNode(b *Broker, is identity) bool {
	if !sameCluster(identity{clusterID: b.ClusterID}, is) || b.IDKnown != is.known {
		return false
	}
	if is.known {
		return b.ID == is.id
	}
	return b.Name == is.name
}

// member is a log directory with its identity.
type member struct {
	fd *found
	is identity
}

// identifyDisks gives an unidentified directory the id of the broker whose disks are beside it. If kafka/d0 or kafka/d1
// has lost its meta.properties, both still belong to one broker, and its start sees both. This requires that both are
// named like disks, that all identified disks there belong to one broker, and that they share no partition, since a
// broker never has two replicas of one.
func (d *discovery) identifyDisks(all []member) {
	beside := map[string][]member{}
	for _, m := range all {
		if m.is.disk && m.is.source == "meta.properties" {
			folder := path.Dir(m.fd.name)
			lists.AppendAt(beside, folder, m)
		}
	}
	for i, m := range all {
		known := beside[path.Dir(m.fd.name)]
		if m.is.known || !m.is.disk || len(known) == 0 {
			continue
		}
		one := known[0].is
		if !slices.ContainsFunc(known, func(o member) bool { return o.is.id != one.id || !sameCluster(o.is, one) || shared(m, o) != "" }) && sameCluster(m.is, one) {
			all[i].is.id, all[i].is.known, all[i].is.source = one.id, true, "the disk beside it"
		}
	}
}

func sameCluster(a, b identity) bool {
	return a.clusterID == "" || b.clusterID == "" || a.clusterID == b.clusterID
}

// distinctDisks reports whether two directories lie side by side, are named like disks and share
// no partition. With one directory.id they then have a copied meta.properties.
func distinctDisks(a, b member) bool {
	besideEachOther := a.is.disk && b.is.disk && path.Dir(a.fd.name) == path.Dir(b.fd.name)
	return besideEachOther && shared(a, b) == ""
}

// apart explains why two directories of one node cannot be two of its disks. It returns "" if they can.
func apart(a, b member) string {
	is := &a.is
	if is.dirID != "" && b.is.dirID != "" {
		if is.dirID == b.is.dirID && !distinctDisks(a, b) {
			return fmt.Sprintf("they have the same directory.id %q, so they are copies of one directory", is.dirID)
		}
		return ""
	}
	if is.isTyped || b.is.isTyped {
		return "they were named as separate logs"
	}
	fd := a.fd
	if fd.alone && b.fd.alone && fd.name == b.fd.name {
		return "" // partitions of one folder, given one by one
	}
	namedAsCopy := copyName().MatchString(path.Base(fd.name)) || copyName().MatchString(path.Base(b.fd.name))
	if namedAsCopy && shared(a, b) != "" || !(is.disk && b.is.disk) && mostlyShared(fd.LogDir, b.fd.LogDir) {
		return "they hold the same partitions, so they are copies of one directory"
	}
	// A number in a folder's name is weaker evidence than meta.properties, so both directories must then be named like
	// disks.
	named := is.source == "meta.properties" && b.is.source == "meta.properties"
	if path.Dir(fd.name) == path.Dir(b.fd.name) && (named || is.disk && b.is.disk) {
		return ""
	}
	if !is.known {
		return "nothing shows that they belong together"
	}
	if !fd.whole || !b.fd.whole {
		return "they are in different folders"
	}
	return shared(a, b)
}

// mostlyShared reports whether two directories have most of their live partitions in common. A
// single one may be the remains of a move between two disks.
func mostlyShared(a, b *LogDir) bool {
	holders, both := map[string]int{}, 0
	for _, p := range slices.Concat(a.Partitions, b.Partitions) {
		if p.State != Live {
			continue
		}
		if holders[p.Name()]++; holders[p.Name()] == 2 {
			both++
		}
	}
	return both > 1 && 2*both > len(holders)
}

// shared names something that both directories have, although a broker never has it on two disks. It returns "" if
// there is nothing.
func shared(a, b member) string {
	live := map[string]bool{}
	for _, p := range a.fd.Partitions {
		if p.State == Live {
			live[p.Name()] = true
		}
	}
	for _, p := range b.fd.Partitions {
		if p.State == Live && live[p.Name()] {
			return fmt.Sprintf("both hold %q", p.Name())
		}
	}
	if a.fd.Metadata != nil && b.fd.Metadata != nil {
		return "both hold " + MetadataDir
	}
	return ""
}

// trustedClusterID is "" for a file that Kafka refuses: a damaged id would put the directory into a cluster of
// its own, and hide its records from the comparison.
func trustedClusterID(m *checkpoint.MetaProperties) string {
	if m == nil || m.Malformed != nil {
		return ""
	}
	return m.ClusterID
}

func (d *discovery) noteClusters() {
	var byID lists.Groups[string, string]
	for _, fd := range d.dirs {
		if id := trustedClusterID(fd.Meta); id != "" {
			byID.Add(id, fd.Path)
		}
	}
	if byID.Len() < 2 {
		return
	}
	var paths, parts words.Phrases
	for id, dirs := range byID.All {
		paths.Add(dirs...)
		parts.Addf("%q (%s)", id, quoted(dirs))
	}
	d.note(NoteClusters, paths, "directories of %d clusters: %s", byID.Len(), strings.Join(parts, ", "))
}

// quoted names the first few of many paths.
func quoted(paths []string) string {
	const most = 4
	var words []string
	for _, p := range lists.Head(paths, most) {
		words = append(words, strconv.Quote(p))
	}
	if n := len(paths) - most; n > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(words, ", "), n)
	}
	return strings.Join(words, ", ")
}

func (d *LogDir) sort() {
	slices.SortFunc(d.Partitions, func(a, b *Partition) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.State, b.State), cmp.Compare(a.Dir, b.Dir))
	})
	sortByName(d.Unknown)
	sortByName(d.files)
}

func sortByName(files []*File) { lists.SortBy(files, func(f *File) string { return f.Name }) }

// nameCutTopics completes topic names that the length limit may have cut, from another directory
// with the same topic id.
func (d *discovery) nameCutTopics() {
	full := map[wire.UUID]string{}
	ambiguous := map[wire.UUID]bool{}
	for p := range d.AllPartitions() {
		if p.TopicCut || !p.HasTopicID || p.Partition < 0 {
			continue
		}
		if name, ok := full[p.TopicID]; ok && name != p.Topic {
			ambiguous[p.TopicID] = true
		}
		full[p.TopicID] = p.Topic
	}
	for p := range d.AllPartitions() {
		if name := full[p.TopicID]; p.TopicCut && p.HasTopicID && !ambiguous[p.TopicID] && strings.HasPrefix(name, p.Topic) {
			p.Topic, p.TopicCut = name, false
		}
	}
	for _, fd := range d.dirs {
		fd.sort()
	}
}

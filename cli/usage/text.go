package usage

import (
	"slices"
	"strconv"
	"strings"

	"kafsck/broker"
	"kafsck/broker/kafkacmd"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/report/terminal"
	"kafsck/verdict/narrate"
)

// maxLines is the length of the text without --full.
const maxLines = 40

// View says how to show a Report.
type View struct {
	// Full shows every row. ByReplica lists replicas in place of topics.
	Full, ByReplica bool
	// Typed returns a path as the user would type it.
	Typed func(shown string) string
	// Notes are sentences about the inputs that the reader must know.
	Notes []string
	// Unread counts the failed reads.
	Unread int
}

// limits are the numbers of rows in each part of the text.
type limits struct{ disks, rows, reasons, remedies int }

// Text returns the lines for a terminal. It shows as many rows as fit on a screen.
func (r *Report) Text(v View) []string {
	p := &printer{Report: r, View: v, reasons: byReason(r.bySize())}
	// Faults come first, because the reader must not miss them.
	faulty := func(g []*Replica) bool { return slices.ContainsFunc(g, isHeld) }
	p.reasons = append(lists.Filter(p.reasons, faulty), lists.Without(p.reasons, faulty)...)
	head, foot := p.headlines(), p.tooFull()
	var closing []string
	if r.Steps != nil {
		closing = append([]string{""}, r.Steps.Lines(true)...)
	}
	tries := []limits{{6, 10, 6, 5}, {4, 7, 4, 4}, {4, 7, 3, 2}, {4, 7, 2, 1}, {3, 3, 2, 1}, {1, 2, 2, 1}, {1, 1, 1, 1}}
	if v.Full {
		tries = []limits{{}}
	}
	var lines []string
	for _, l := range tries {
		b := slices.Clone(head)
		p.disks(&b, l.disks)
		p.ownFiles(&b, l.disks)
		p.logs(&b, l.rows)
		p.whyKept(&b, l.reasons)
		if r.Steps == nil {
			p.ways(&b, l.remedies)
			b = append(b, foot...)
		}
		if lines = append(terminal.Render(b), closing...); len(lines) <= maxLines {
			break
		}
	}
	return lines
}

type printer struct {
	*Report
	View
	reasons [][]*Replica
}

func (r *Report) bySize() []*Replica {
	list := slices.Clone(r.Replicas)
	largestFirst(list, (*Replica).used)
	return list
}

// name names a replica, with its broker if there are several.
func (p *printer) name(x *Replica) string {
	return x.Dir.Name() + words.When(len(p.Nodes) > 1, " on broker "+x.Disk.Node.Ref.Name)
}

func replicas(list []*Replica) string { return words.Quantity(len(list), "replica") }

func (p *printer) headlines() (b narrate.Blocks) {
	for _, x := range p.FullDisks {
		b.Headline("FULL", "%s on broker %s: %s.", p.Typed(x.Dir.Path), x.Broker, x.Summary())
	}
	if p.Unread > 0 {
		b.Headline("INCOMPLETE", "The figures may be too low. See the %s.", words.Quantity(p.Unread, "error message"))
	}
	held := lists.Filter(p.Replicas, isHeld)
	if len(held) > 0 {
		var causes []string
		for _, g := range byReason(held) {
			causes = append(causes, string(g[0].Reason))
		}
		b.Headline("HELD", "A fault keeps Kafka from shrinking %s with %s of records: %s.", replicas(held), words.Bytes(sum(held, (*Replica).keptBytes)), words.List(causes))
	}
	p.due(&b, len(p.FullDisks)+len(lists.Filter(p.Replicas, func(x *Replica) bool { return x.Held || x.Reason == broker.HighWatermark })) > 0)
	if list := lists.Filter(p.Replicas, func(x *Replica) bool { return x.Misdated > 0 }); len(list) > 0 {
		b.Headline("WARNING", "%s due for deletion only because Kafka dates %s to 1970, as in %s. kafsck check shows the cause.",
			words.Count(sum(list, func(x *Replica) int64 { return int64(x.Misdated) }), "segment is", "segments are"), words.If(len(list) == 1 && list[0].Misdated == 1, "it", "them"), p.name(list[0]))
	}
	if near := lists.Filter(p.Nodes, (*Node).NearMapLimit); len(near) > 0 {
		largestFirst(near, func(n *Node) int64 { return int64(n.Indexes) })
		b.Headline("WARNING", "Broker %s has %s index files to map into memory%s. A broker crashes at vm.max_map_count, which is %s by default. Raise it, also in /etc/sysctl.conf, unless it is higher already:",
			near[0].Ref.Name, words.Comma(near[0].Indexes), words.When(len(near) > 1, ", and "+words.Count(len(near)-1, "other is", "others are")+" also near the limit"), words.Comma(defaultMaxMapCount))
		b.Command(8, "", "sysctl -w vm.max_map_count="+strconv.Itoa(max(1<<20, 4*near[0].Indexes)))
	}
	p.assumptions(&b)
	if slices.ContainsFunc(p.Disks, func(d *Disk) bool { return d.Dir.Partial }) {
		b.Text(0, "Only the given partition directories are counted, not the rest of their disk.")
	}
	for _, note := range p.Notes {
		b.Text(0, "%s", note)
	}
	return b
}

// due prints what the broker's next retention check deletes.
func (p *printer) due(b *narrate.Blocks, held bool) {
	due := lists.Filter(p.Replicas, func(x *Replica) bool { return x.DueBytes > 0 })
	total, bytes := words.Bytes(sum(p.Disks, (*Disk).used)), sum(due, (*Replica).due)
	subject, change := "The next check of retention", ""
	if p.AtMs != p.NowMs {
		subject = "A check of retention at " + words.Time(p.AtMs)
	}
	if len(p.Set) > 0 {
		subject += " with " + words.List(p.changes())
		change = " Without the change it deletes " + words.Bytes(sum(p.Replicas, func(x *Replica) int64 { return x.DueBefore })) + "."
	}
	if len(due) == 0 && p.Unread > 0 {
		b.Headline("KEPT", "%s deletes nothing from the logs that could be read.%s", subject, change)
		return
	}
	if len(due) == 0 {
		b.Headline(words.If(held, "KEPT", "OK"), "%s deletes none of the %s.%s", subject, total, change)
		return
	}
	emptied := ""
	if list := lists.Filter(p.Replicas, (*Replica).emptied); len(list) > 0 {
		emptied = " It empties " + words.If(len(list) == 1, "", replicas(list)+", such as ") + p.name(list[0]) + "."
	}
	segments := sum(due, func(x *Replica) int64 { return int64(x.Due.Segments()) })
	b.Headline("DUE", "%s deletes %s of %s: %s in %s.%s%s", subject, words.Bytes(bytes), total, words.Quantity(segments, "segment"), replicas(due), emptied, change)
}

func (p *printer) assumptions(b *narrate.Blocks) {
	values := map[string][]string{}
	var noState, noFile, oldBundle bool
	for _, t := range p.Topics {
		for _, x := range t.Replicas {
			oldBundle = oldBundle || x.log != nil && x.log.FromOldBundle
			for _, s := range x.assumed() {
				values[s.Name] = lists.AppendNew(values[s.Name], s.Value)
				noState, noFile = noState || t.Cluster.State == nil, noFile || s.File == "" || t.Cluster.State != nil
			}
		}
	}
	var list, sources words.Phrases
	for _, name := range lists.SortedKeys(values) {
		list.Add(name + "=" + strings.Join(words.First(values[name], 2), " or "))
	}
	if noFile {
		sources.Add("each broker's --server-properties")
	}
	if noState {
		sources.Add("the topics' own settings (a controller's metadata directory or ZooKeeper's version-2 directory, or --set)")
	}
	if len(list) > 0 {
		b.Text(0, "Assumed: %s. To be sure, add %s.", strings.Join(list, ", "), words.List(sources))
	}
	if oldBundle {
		b.Text(0, "A bundle of an older kafsck does not show open transactions, the age of active segments, or zeros in indexes. Collect it again to see those.")
	}
}

func size(n int64) string { return words.If(n == 0, "-", words.Bytes(n)) }

func (p *printer) disks(b *narrate.Blocks, limit int) {
	disks := slices.Clone(p.Disks)
	largestFirst(disks, (*Disk).used)
	t := narrate.Table{Header: []string{"LOG DIRECTORY", "BROKER", ">SIZE", ">RECORDS", ">INDEXES", ">LEFTOVERS", ">METADATA", ">OTHER", ">KAFSCK", ">DUE", ">PREALLOCATED"}, Limit: limit, More: "… and %s more (--full)"}
	var foreign *Disk
	var unmeasured []string
	for _, d := range disks {
		s := d.Sizes
		t.Add(p.Typed(d.Dir.Path), d.Node.Ref.Name, size(s.Used()), size(s.Records), size(s.Indexes), size(s.Leftovers), size(s.Metadata), size(s.Other), size(s.Kafsck), size(d.DueBytes), size(s.Preallocated))
		if foreign == nil && d.foreignBytes > s.Used()/20 {
			foreign = d
		}
		unmeasured = append(unmeasured, d.Unmeasured...)
	}
	b.Gap()
	t = withoutEmptyColumns(t)
	b.Table(0, p.narrowed(t))
	if foreign != nil {
		b.Text(0, "%s (%s) does not belong to Kafka.", p.Typed(foreign.foreign), words.Bytes(foreign.foreignBytes))
	}
	if len(unmeasured) > 0 {
		b.Text(0, "Not measured: %s.", words.Some(unmeasured, 2))
	}
}

// narrowed leaves out the columns that matter least while the table of disks is wider than the terminal.
func (p *printer) narrowed(t narrate.Table) narrate.Table {
	for _, column := range []string{">KAFSCK", ">OTHER", ">METADATA", ">INDEXES", ">PREALLOCATED"} {
		var b narrate.Blocks
		b.Table(0, t)
		isWide := slices.ContainsFunc(terminal.Render(b), func(line string) bool { return visible.Width(line) > words.Width() })
		if i := slices.Index(t.Header, column); i >= 0 && isWide && !p.Full && words.Width() < words.DefaultWidth {
			t = withoutColumn(t, i)
		}
	}
	return t
}

func withoutColumn(t narrate.Table, i int) narrate.Table {
	t.Header = slices.Delete(t.Header, i, i+1)
	for row := range lists.Pointers(t.Rows) {
		row.Cells = slices.Delete(row.Cells, i, i+1)
	}
	return t
}

// withoutEmptyColumns keeps the table of disks narrow enough for long paths.
func withoutEmptyColumns(t narrate.Table) narrate.Table {
	for i := len(t.Header) - 1; i > 2; i-- {
		if slices.ContainsFunc(t.Rows, func(row narrate.TableRow) bool { return row.Cells[i] != size(0) }) {
			continue
		}
		t = withoutColumn(t, i)
	}
	return t
}

// logs prints the table of topics. It lists replicas instead if ByReplica is set or there is only
// one topic.
func (p *printer) logs(b *narrate.Blocks, limit int) {
	byReplica := p.ByReplica || len(p.Topics) == 1
	table := func(name, second string) narrate.Table {
		header := []string{name, second, ">SIZE", ">DUE", ">COMPACTABLE", "LIMIT", "WHY THE REST STAYS"}
		return narrate.Table{Header: p.withoutCompactable(header), Limit: limit, More: "… and %s more (--full)"}
	}
	row := func(t *narrate.Table, name, second string, list []*Replica) {
		var reasons []string
		for _, g := range byReason(list) {
			if g[0].Reason != broker.NothingStays {
				reasons = append(reasons, string(g[0].Reason))
			}
		}
		t.Add(p.withoutCompactable([]string{name, second,
			size(sum(list, (*Replica).used)), size(sum(list, (*Replica).due)),
			size(sum(list, func(x *Replica) int64 { return max(x.Compactable, 0) })),
			list[0].settings.limit(), words.If(len(reasons) == 0, "-", strings.Join(words.First(reasons, 2), ", "))})...)
	}
	if !byReplica {
		t := table("TOPIC", ">REPLICAS")
		for _, topic := range p.Topics {
			row(&t, topic.Name, words.Comma(len(topic.Replicas)), topic.Replicas)
		}
		b.Gap()
		b.Table(0, t)
	}
	if byReplica || p.Full {
		t := table("PARTITION", "BROKER")
		for _, x := range p.bySize() {
			row(&t, x.Dir.Name()+words.When(x.Dir.State == logdir.Future, " (future)"), x.Disk.Node.Ref.Name, []*Replica{x})
		}
		b.Gap()
		b.Table(0, t)
	}
}

func (p *printer) withoutCompactable(cells []string) []string {
	if p.Records {
		return cells
	}
	return slices.Delete(cells, 4, 5)
}

// whyKept prints each reason once, with one replica as the example.
func (p *printer) whyKept(b *narrate.Blocks, limit int) {
	var items narrate.Blocks
	for _, g := range p.reasons {
		x := g[max(slices.IndexFunc(g, isHeld), 0)]
		if x.Reason != broker.NothingStays && x.Reason != NotRead {
			items.Text(2, "%s: %s in %s%s. %s", x.Reason, words.Bytes(sum(g, (*Replica).keptBytes)), words.If(len(g) == 1, "", replicas(g)+", such as "), p.name(x), x.why())
		}
	}
	if len(items) > 0 {
		b.Gap()
		b.Text(0, "Why the oldest segments stay (kafsck explain REASON):")
		b.List(items, limit, "… and %s more (--full)")
	}
	if remark := tombstoneRemark(p.Replicas); remark != "" {
		b.Text(2, "%s", remark)
	}
}

func (p *printer) ways(b *narrate.Blocks, limit int) {
	// A change that frees nothing yet has no remedy whose cost could give this warning.
	if warning := keylessWarning(p.Replicas); warning != "" && !slices.ContainsFunc(p.Remedies, Remedy.compacts) {
		b.Gap()
		b.Text(0, "%s", warning)
	}
	if len(p.Remedies) == 0 {
		return
	}
	shown := p.Remedies
	if limit != narrate.NoLimit {
		shown = shown[:min(limit, len(shown))]
	}
	b.Gap()
	b.Text(0, "Ways to free space, largest first%s. Choose only those whose cost you accept:", words.When(len(shown) < len(p.Remedies), " ("+words.Comma(len(shown))+" of "+words.Comma(len(p.Remedies))+"; all with --full)"))
	for _, m := range shown {
		b.Row(2, words.When(m.AtMost, "up to ")+words.Bytes(m.Bytes), "%s Cost: %s", m.What, m.Cost)
		for _, command := range m.Commands {
			b.Command(4, "", command)
		}
	}
	if p.CommandConfig == "" {
		b.Text(2, "%s", kafkacmd.Hint)
	}
	if !p.Records && slices.ContainsFunc(shown, func(m Remedy) bool { return m.AtMost && m.compacts() }) {
		b.Text(2, "Compaction may free much less than these upper bounds. --level records estimates how much.")
	}
}

// tooFull says which files may be moved away from a broker whose disk is too full for it to start.
func (p *printer) tooFull() (b narrate.Blocks) {
	byKind := map[LeftoverKind]int64{}
	for _, d := range p.Disks {
		for _, l := range d.Leftovers {
			byKind[l.Kind] += l.Bytes
		}
	}
	kinds := lists.SortedKeys(byKind)
	largestFirst(kinds, func(k LeftoverKind) int64 { return byKind[k] })
	var parts []string
	for _, k := range kinds {
		if byKind[k] > 0 {
			parts = append(parts, words.Bytes(byKind[k])+" in "+leftoverNames[k])
		}
	}
	b.Gap()
	if len(parts) > 0 {
		b.Text(0, "Leftovers: %s.", strings.Join(parts, "; "))
	}
	if len(p.Nodes) > 1 && len(p.FullDisks) == 0 && !p.Full { // files are moved on one broker at a time
		b.Text(0, "If a broker is too full to start, remove no file by hand: --full shows what can be moved to another disk.")
		return b
	}
	keep := "Never remove other segments, index files, checkpoint files, meta.properties or __cluster_metadata-0 by hand."
	if !slices.ContainsFunc(p.Nodes, func(n *Node) bool { return n.Cluster == nil || !n.Cluster.UsesZooKeeper() }) &&
		!slices.ContainsFunc(p.Disks, func(d *Disk) bool { return d.Dir.Metadata != nil }) {
		keep = "Never remove other segments, index files, checkpoint files or meta.properties by hand."
	}
	leftovers, segments := sum(p.Disks, (*Disk).movableLeftovers), sum(p.Replicas, (*Replica).movableBytes)
	parts = nil
	if leftovers > 0 {
		parts = append(parts, words.Bytes(leftovers)+" of leftovers")
	}
	if segments > 0 {
		parts = append(parts, words.Bytes(segments)+" of due segments")
	}
	unproved := ""
	if slices.ContainsFunc(p.Replicas, func(x *Replica) bool {
		return x.DueBytes > 0 && len(x.log.Segments) > 1 && x.movableSegments() == 0 && len(x.assumed()) > 0
	}) {
		unproved = " Some segments are due only by assumed settings. Add those settings to see whether they can be moved."
	}
	if len(parts) == 0 && len(p.Named)+len(p.NamedPartitions) > 0 {
		b.Text(0, "Only the selected partitions are counted. If a broker is too full to start, run kafsck usage on all of them.")
		return b
	}
	if len(parts) == 0 {
		ofKafka := words.When(slices.ContainsFunc(p.Disks, func(d *Disk) bool { return len(d.Own) > 0 }), " of Kafka")
		b.Text(0, "If a broker is too full to start, enlarge its volume: no file%s can be moved away safely.%s %s", ofKafka, unproved, keep)
		return b
	}
	why := ""
	if segments > 0 && slices.ContainsFunc(p.Replicas, func(x *Replica) bool { return x.movableSegments() < x.Due.Segments() }) {
		why = " That is less than is due, because only closed, committed segments that are certainly due can be moved."
	}
	b.Text(0, "If a broker is too full to start, you can move %s to another disk.%s %s%s %s", words.List(parts), why, p.howLongToKeep(), unproved, keep)
	b.Command(4, "", p.moveCommand()+" | sh  # on the stopped broker")
	return b
}

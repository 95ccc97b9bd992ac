package restart

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/logdir"
	"kafsck/report/internal/page"
)

// Starts gathers what the next start of each broker does.
type Starts struct {
	Paths    *page.Paths
	Scope    *page.Scope
	Brokers  []*incident.BrokerStart
	Clusters []*incident.Cluster
	// Errors are the failed reads that belong to no partition.
	Errors []logdir.PathError
	// Assumed: nobody has named the release that is started.
	Assumed bool
	All     bool // every partition and every action

	tally  verdict.StartTally
	topics map[string]*startTopic
	parts  map[*incident.BrokerStart][]partitionRow
	totals map[*incident.BrokerStart]*verdict.NodeStart
	unled  []string // partitions
}

// Add takes in the directories of one partition.
func (t *Starts) Add(x *incident.Partition) {
	if t.parts == nil {
		t.parts = map[*incident.BrokerStart][]partitionRow{}
	}
	t.tallyPartition(x)
	for _, ps := range x.Starts {
		t.total(ps.Start).Add(x, ps, page.PartitionLabel(t.Paths, x))
		if row, tells := t.row(x, ps); tells || ps.Hidden.From < ps.Hidden.To || t.All {
			t.parts[ps.Start] = append(t.parts[ps.Start], row)
		}
	}
}

func (t *Starts) total(b *incident.BrokerStart) *verdict.NodeStart {
	if t.totals == nil {
		t.totals = map[*incident.BrokerStart]*verdict.NodeStart{}
	}
	if t.totals[b] == nil {
		t.totals[b] = &verdict.NodeStart{}
	}
	return t.totals[b]
}

// Print writes a verdict for each broker, what to copy first, a table of what changes, and the next
// command.
func (t *Starts) Print(w io.Writer) error {
	out := slices.Concat(page.UnreadHeadline(t.Scope, "prediction"), page.ClustersApart(t.Clusters), page.NewerHeadline(t.Paths))
	if t.Assumed && len(t.Brokers) > 0 {
		out = append(out, page.ReleaseHints(t.Clusters)...)
	}
	if len(t.tally.ExtendFirst) > 0 {
		out = append(out, page.Wrap("EXTEND FIRST ", narrate.ShortestMayLead+". This prediction is for that case; an extension of the replicas prevents it.")...)
	}
	told := map[string]bool{}
	for _, b := range t.Brokers {
		lines := page.ReleaseDoubts(b.Version.String(), b.Cluster.Contradicts(b.Version))
		if key := strings.Join(lines, "\n"); !told[key] {
			told[key] = true
			out = append(out, lines...)
		}
	}
	for _, b := range t.Brokers {
		t.tally.AddNode(b)
	}
	context := append(t.comparedWithLoss(), page.HotCopyLines(t.Scope, "Half-copied files are not counted as damage. For an exact prediction, stop the broker first.")...)
	if condition := narrate.StartCondition(t.Brokers); condition != "" {
		context = append(page.Wrap("ONLY IF ", condition), context...)
	}
	if t.tally.Effects&(verdict.StartTruncates|verdict.StartPassedOver|verdict.StartStale|verdict.StartForgets|verdict.StartFails) == 0 {
		context = append(page.LaterElectionLines(t.Scope), context...)
	}
	context = append(t.cautions(), context...)
	body := append(t.verdicts(), context...)
	for _, b := range t.Brokers {
		body = append(body, t.block(b)...)
	}
	foot, next := append(t.limits(), page.CheckedLine(t.Scope)), t.next()
	affected, example := t.affected()
	if !t.All && page.ShouldFold(t.Paths, affected, slices.Concat(out, page.Paragraphs(body, foot), next)) {
		body = page.Paragraphs(append(t.summary(), context...), t.topicTable())
		foot = append(foot, page.UnfoldHint(t.Paths, example, "predict", "start")...)
	}
	out = slices.Concat(out, page.Paragraphs(body, foot), next)
	return page.Write(w, out)
}

// cautions states once each thing that the prediction had to leave open, with its directories.
func (t *Starts) cautions() (out []string) {
	dirs := map[string][]string{}
	for _, b := range t.Brokers {
		for _, d := range b.Dirs {
			for _, sp := range d.Partitions {
				if sp.Unsure != "" && sp.Stray == "" {
					dirs[sp.Unsure] = append(dirs[sp.Unsure], visible.Escape(sp.Partition.Dir))
				}
			}
		}
	}
	for _, why := range slices.Sorted(maps.Keys(dirs)) {
		out = append(out, page.Wrap("CAUTION ", words.Some(dirs[why], 3)+": "+why)...)
	}
	return out
}

// block is a broker's log directories and the partitions of which there is something to tell.
func (t *Starts) block(b *incident.BrokerStart) []string {
	sum := t.total(b)
	out := []string{"", fmt.Sprintf("%s, Kafka %s", t.who(b), b.Version)}
	for _, d := range b.Dirs {
		out = append(out, t.dir(b, d)...)
	}
	var work []string
	if sum.Recovered > 0 {
		work = append(work, fmt.Sprintf("recovers %s", words.Count(sum.Recovered, "segment", "segments")))
	}
	if sum.ScanBytes > 0 {
		work = append(work, "reads "+words.Count(sum.ScanBytes, "byte of .log files", "bytes of .log files"))
	}
	if sum.Indexes > 0 {
		work = append(work, "rebuilds "+words.Count(sum.Indexes, "index", "indexes"))
	}
	if sum.Unfilled > 0 {
		work = append(work, "makes "+words.Count(sum.Unfilled, "missing .timeindex, which stays empty", "missing .timeindex files, which stay empty"))
	}
	if sum.Zeros.Zeros > 0 {
		work = append(work, fmt.Sprintf("cuts %s of zeros off %s", words.Count(sum.Zeros.Zeros, "byte", "bytes"), words.Count(sum.Zeros.Logs, "log", "logs")))
	}
	if sum.Replaced > 0 {
		work = append(work, fmt.Sprintf("puts a finished compaction (.swap) in the place of %s", words.Count(sum.Replaced, "segment", "segments")))
	}
	if sum.Expired > 0 {
		work = append(work, fmt.Sprintf("deletes %s of %s whose records have expired, were cleaned away, or are also in a live log", words.Count(sum.Expired, ".deleted segment", ".deleted segments"), words.Count(sum.ExpiredBytes, "byte", "bytes")))
	}
	if sum.Empty > 0 {
		work = append(work, "deletes "+words.Count(sum.Empty, ".deleted segment", ".deleted segments")+" of 0 bytes")
	}
	if len(work) > 0 {
		label := "the start"
		if b.BeforeLogs {
			label = "once fixed"
			work[0] = "the start " + work[0]
		}
		out = append(out, page.LabelRow(2, label, words.List(work))...)
	}
	if rows := t.parts[b]; len(rows) > 0 {
		out = append(append(out, ""), t.table(rows)...)
	}
	if quiet := sum.Dirs - len(t.parts[b]); quiet > 0 && !t.Scope.Wait().Doubts() {
		out = append(out, fmt.Sprintf("  No records are at risk in %s (each with --all).", words.Count(quiet, "partition directory", "partition directories")))
	}
	return out
}

// dir is one log directory, and its metadata log where it changes.
func (t *Starts) dir(b *incident.BrokerStart, d *broker.StartedDir) []string {
	shown := d.LogDir.Path
	if shown == "." || shown == "" {
		shown = cmp.Or(t.Paths.Typed(shown), shown)
	}
	out := page.LabelRow(2, "log dir", visible.Escape(shown)+": "+narrate.Shutdown(d))
	for _, x := range d.Ignored {
		out = append(out, page.LabelRow(2, "", visible.Escape(x))...)
	}
	if d.Outcome != broker.OK && b.Outcome == broker.BrokerAborts {
		out = append(out, page.LabelRow(2, "", "it would go offline as well: "+visible.Escape(d.Why))...)
	}
	if m := d.Metadata; m != nil && m.Loaded != nil && (verdict.LoadCuts(m) || t.All) {
		out = append(out, page.LabelRow(2, "metadata log", fmt.Sprintf("offsets %d to %d after the start", m.LogStartOffset, m.LogEndOffset))...)
		value, rest := t.actions(&incident.PartitionStart{StartedPartition: m, Start: b, Dir: d, RemovedAt: -1, Cut: incident.CutTotals{Bytes: 1}})
		if t.All {
			value = append(value, rest...)
		}
		for _, n := range value {
			out = append(out, page.Wrap("    ", n)...)
		}
	}
	return out
}

// limits says what a prediction of these inputs leaves open.
func (t *Starts) limits() []string {
	var out []string
	if slices.ContainsFunc(t.Brokers, func(b *incident.BrokerStart) bool {
		return !b.Asked && !b.MetadataAbsent && !b.ZooKeeper && !b.Version.Before(3, 7) && t.total(b).Dirs > 0
	}) {
		out = append(out, page.Wrap("", "Without cluster metadata kafsck cannot determine which directories are no longer assigned to a broker: a start renames those to -stray as well.")...)
	}
	for _, b := range t.Brokers {
		for _, d := range b.Dirs {
			if d.LogDir.Live {
				out = append(out, page.Wrap("", "A broker runs on "+visible.Escape(d.LogDir.Path)+": its files change, and this is what a start would do to them as they were read.")...)
			}
			if d.LogDir.Bare {
				out = append(out, page.Wrap("", visible.Escape(t.Paths.Typed(d.LogDir.Path))+" has no meta.properties and no checkpoint files: kafsck assumes that they were not copied. A broker refuses a log directory without meta.properties, and without recovery points recovers every segment.")...)
			}
		}
	}
	return out
}

package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"kafsck/cli/internal/console"
	"kafsck/cli/internal/folder"
	"kafsck/cli/internal/input"
	"kafsck/cli/internal/manifestrun"
	"kafsck/cli/internal/metrics"
	"kafsck/cli/internal/request"
	"kafsck/cli/internal/shard"
	"kafsck/cli/internal/statement"
	"kafsck/finding"
	"kafsck/incident"
	"kafsck/internal/answer/nodes"
	"kafsck/internal/answer/runbook"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/exit"
	"kafsck/internal/base/lists"
	"kafsck/internal/base/parse"
	"kafsck/internal/base/words"
	"kafsck/logdir"
	"kafsck/report"
)

// session is the inputs of one command, discovered and opened, with what its
// printers need.
type session struct {
	app      *console.App
	req      *request.Request
	in       *input.Options // the partitions that are judged
	c        *logdir.Case
	inc      *incident.Incident
	opt      incident.Options // with which inc was opened
	scope    report.Scope
	paths    *report.Paths
	progress *console.Progress
	// read selects the partitions whose .log files are read; nil selects none.
	read func(topic string, partition int32) bool
	// metadataFirst is set for a verb that answers from the metadata, so that it needs no partition directory.
	metadataFirst bool
	// lacksPartitions is set if some partition that had records is on none of the disks.
	lacksPartitions bool
	// findings are those that belong to no partition. It is empty unless the verb checks the files of log directories.
	findings []finding.Finding
	// late are reads that failed after the partitions were judged; see changes.
	late []logdir.PathError
	// diffRecords is nil without diff --records.
	diffRecords *report.DiffRecords

	// done is how far the operator has come. It is nil for a verb that does not ask.
	done *folder.Progress
	// run is the incident's folder, or nil. The fields below it belong to --keep and to the closing check.
	run         *folder.Run
	keeper      *folder.Keeper
	earlier     []*logdir.Case
	evidence    *evidenceLog // nil without a closing check
	firstLosses []byte       // as kafsck loss --json writes them

	shard       shard.Spec
	shardWriter *shard.Writer    // nil unless a shard writes JSON
	merged      *shard.Merged    // in a merge, it replaces the files
	results     *metrics.Results // nil without --metrics
}

// openCase opens a session for a verb that judges the selected partitions.
func openCase(ctx context.Context, a *console.App, r *request.Request, c *logdir.Case, in *input.Options, opt incident.Options) (*session, error) {
	s := &session{app: a, req: r, in: in, c: c, shard: r.Shard}
	unmatched, err := s.selectPartitions(&opt)
	if err != nil {
		c.Close()
		return nil, err
	}
	if s.scope.Manifest, err = manifestrun.Cite(ctx, a, in.Manifest, r.Paths); err != nil {
		c.Close()
		return nil, err
	}
	c.Errors = append(c.Errors, unmatched...)
	opt.Match = in.Selects
	if !opt.FilesOnly {
		s.read = in.Selects
	}
	if opt.Files || opt.Tell {
		opt.Salvaged = input.SalvageGaps(c)
	}
	if opt.Compare {
		c.Notes = append(c.Notes, input.RepairNotes(c, in)...)
	}
	logBytes := input.LogBytes(c, in.Selects)
	if err := s.open(ctx, opt, logBytes/int64(max(s.shard.Count, 1))); err != nil {
		return nil, err
	}
	if s.scope.Bundles != "" && a.JSON {
		c.Notes = append(c.Notes, logdir.Note{Kind: logdir.NoteBundles, Paths: r.Paths, Text: s.scope.Bundles})
	}
	s.scope.MetadataLogs = s.metadataLogs()
	if s.wantsPreliminary(logBytes) {
		s.showPreliminary(ctx)
	}
	return s, nil
}

// open applies the flags that all verbs share, and reads the cluster's state. logBytes is how much the progress bar
// expects. After an error the session is closed.
func (s *session) open(ctx context.Context, opt incident.Options, logBytes int64) error {
	opt.Quick, opt.QuickProbeBytes = opt.Quick || s.req.Quick, quickProbeBytes()
	s.run = s.req.Folder
	opt.StoppedUnlessProved = input.RepairedAfterCrash(s.c) || s.run.PlannedAfterCrash()
	if opt.Known == nil && (s.run != nil || len(s.req.Before) > 0) {
		opt.Known = new(incident.KnownList) // the closing check adds to it
	}
	s.progress = s.app.NewProgress(logBytes)
	opt.Progress, opt.ExtraProgress = s.progress.Add, s.progress.Adjust
	allowForReplicas(s.c, 0)
	if err := s.openIncident(ctx, opt); err != nil {
		s.close()
		return err
	}
	return nil
}

// openIncident reads the cluster's state, and how far the operator has come.
func (s *session) openIncident(ctx context.Context, opt incident.Options) error {
	if err := s.req.ResolveLeaders(s.c, s.in, &opt); err != nil {
		return err
	}
	opt.Recovering = s.run != nil || len(s.req.Before) > 0
	name, open, err := s.findIncidents(&opt)
	if err == nil {
		err = s.readCluster(ctx, opt)
	}
	if err != nil {
		return err
	}
	s.c.Notes = slices.Concat(s.c.Notes, s.inc.Notes, newerReleaseNote(s.req.Kafka))
	s.paths = s.newPaths(&opt)
	s.scope.Evidence, s.scope.FirstEvidence = s.shownEvidence()
	if folder.CanKeep(s.inc, s.req.InForce()) {
		s.paths.NewFolder = name
		s.paths.FolderExists = open
	}
	if err := cmp.Or(s.readProgress(), s.checkClosing(ctx), s.checkAcceptedTopics()); err != nil || s.run == nil {
		return err
	}
	return s.run.RecordStatements(ctx, s.inc) // only now are they known to fit the inputs
}

// readCluster reads the cluster's state, checks the brokers that flags name against it, and counts the inputs.
func (s *session) readCluster(ctx context.Context, opt incident.Options) error {
	s.inc, s.opt = incident.Open(s.c, opt), opt
	s.c.Errors = slices.DeleteFunc(s.c.Errors, s.inc.IsNewDisk)
	s.inc.VerifyAcks(ctx)
	if opt.Leadership == nil { // a prediction may assume a leader that is not among the inputs
		if err := s.checkLeaders(opt.Leaders); err != nil {
			return err
		}
	}
	if err := cmp.Or(s.checkDead(opt.Dead), s.checkGone(opt.Gone)); err != nil {
		return err
	}
	if err := cmp.Or(s.checkGiven("--down", opt.Down), s.checkGiven("--running", opt.Running), s.checkGiven("--new-disk", opt.NewDisks)); err != nil {
		return err
	}
	if !s.metadataFirst {
		s.checkDirectories()
	}
	s.scope.CountNodes(s.inc)
	if s.scope.Errors = len(s.errors()); s.scope.Errors > 0 {
		s.app.Fail(exit.Incomplete)
	}
	return nil
}

// checkDirectories collects the findings that belong to no partition, and the partitions that the inputs lack.
func (s *session) checkDirectories() {
	if s.opt.Files {
		s.findings = s.inc.Findings()
		s.scope.AddFindings(s.findings)
	}
	if s.opt.Compare || s.opt.Files {
		missing := s.inc.MissingPartitions()
		s.inc.Errors, s.lacksPartitions = append(s.inc.Errors, missing...), len(missing) > 0
		s.findNodeFaults()
	}
}

func (s *session) close() {
	s.progress.Finish()
	s.c.Close()
	for _, c := range s.earlier {
		c.Close()
	}
}

// selectPartitions checks that some partition is selected, and that --leader names only selected ones. It returns the
// filters that match nothing.
func (s *session) selectPartitions(opt *incident.Options) (unmatched []logdir.PathError, err error) {
	in := s.in
	all := 0
	names := map[string]bool{}
	for p := range s.c.AllPartitions() {
		all++
		if in.Selects(p.Topic, p.Partition) {
			names[p.Name()] = true
		}
	}
	unmatched = in.Unmatched(s.c)
	leaders := slices.Sorted(maps.Keys(opt.Leaders))
	isUnknown := func(name string) bool { return !names[name] }
	// The run reads the metadata again, so they are read here only if the directories leave a question open.
	metadata := sync.OnceValue(func() *incident.Incident { return incident.Open(s.c, incident.Options{Dead: opt.Dead, Gone: opt.Gone}) })
	isOpen := len(names) == 0 || len(unmatched) > 0 || slices.ContainsFunc(leaders, isUnknown)
	if isOpen && len(opt.Dead)+len(opt.Gone) > 0 {
		destroyed := input.OnDeadDisks(metadata())
		all += len(destroyed)
		for _, p := range destroyed {
			if in.Selects(p.Topic, p.Number) {
				names[fmt.Sprintf("%s-%d", p.Topic, p.Number)] = true
			}
		}
		unmatched = in.Unmatched(s.c, destroyed...)
	}
	if all == 0 && !s.answersWithoutPartitions(opt) {
		s.explainErrors()
		return nil, s.nothingFound()
	}
	if all > 0 && len(names) == 0 {
		s.explainErrors()
		e := exit.Usagef("none of the %d partition directories matches --topic and --partition", all)
		unknown := in.Unmatched(s.c, input.MetadataPartitions(metadata())...)
		if len(unknown) == 0 {
			e.Hint("only the metadata have such a partition. Add the brokers with its replicas, or give --dead if their disks are gone")
		}
		for _, filter := range unknown {
			e.Hint("%s", filter)
		}
		return nil, e
	}
	if i := slices.IndexFunc(leaders, isUnknown); i >= 0 {
		return nil, exit.Usagef("--leader %s=%d: no such partition among the inputs", leaders[i], opt.Leaders[leaders[i]])
	}
	return unmatched, nil
}

// answersWithoutPartitions reports whether the verb has something to say about inputs that have no partition.
func (s *session) answersWithoutPartitions(opt *incident.Options) bool {
	if opt.Files {
		return s.anyLogDir() || onlyZooKeeper(s.c)
	}
	return !opt.Compare && s.anyLogDir()
}

// checkLeaders refuses a --leader that names an unknown broker, which would silently displace the known
// leader.
func (s *session) checkLeaders(leaders map[string]int32) error {
	for _, name := range slices.Sorted(maps.Keys(leaders)) {
		if id := leaders[name]; !s.hasBroker(id) {
			return exit.Usagef("--leader %s=%d: broker %d is not among the inputs (%s) or in the metadata", name, id, id, strings.Join(brokerNames(s.c.Brokers), ", ")).Hint("a directory without meta.properties gets its id with --broker ID=PATH")
		}
	}
	return nil
}

// checkDead refuses a --dead that is mistyped, since its steps format the broker's disks.
func (s *session) checkDead(ids []int32) error {
	for _, id := range ids {
		isVoter := slices.ContainsFunc(s.inc.Clusters, func(cl *incident.Cluster) bool { return cl.WasVoter(id) })
		isReplaced := slices.ContainsFunc(s.inc.Clusters, func(cl *incident.Cluster) bool {
			isOnlyFormatted := cl.IsBroker(id) && cl.Broker(id) != nil && !cl.Broker(id).HasPartitions()
			return isOnlyFormatted || cl.HasNewVoterDisk(id)
		})
		if s.hasDisksOf(id) && !isReplaced {
			return exit.Usagef("--dead %d: the directories of node %[1]d are among the inputs, and are not those of a new disk", id).Hint("%s", s.howToLeaveOut())
		}
		if !s.hasBroker(id) && !isVoter {
			return exit.Usagef("--dead %d: the cluster metadata among these inputs know no such broker or controller", id).Hint("check the id, or add a controller's __cluster_metadata-0 or ZooKeeper's version-2 directory")
		}
	}
	return nil
}

func (s *session) howToLeaveOut() string {
	if s.run == nil {
		return "check the id, or leave that node out of the inputs"
	}
	return "check the id, or first put bundles or copies of only the other nodes into " + s.run.NextRound()
}

// checkGone refuses a --gone that names no partition. Earlier flags are repeated after a start has made new directories,
// so one that has a directory is no mistake.
func (s *session) checkGone(values []string) error {
	if len(values) == 0 {
		return nil
	}
	var names []string
	for _, p := range input.MetadataPartitions(s.inc) {
		names = append(names, fmt.Sprintf("%s-%d", p.Topic, p.Number))
	}
	for _, pattern := range parse.List(strings.Join(values, ",")) {
		isStored := s.run != nil && slices.ContainsFunc(s.run.Supplied, func(x statement.Statement) bool { return slices.Contains(parse.List(x.Value), pattern) })
		if !isStored && !slices.ContainsFunc(names, input.Patterns{pattern}.Match) {
			return exit.Usagef("--gone %s: the cluster metadata among these inputs know no such partition", pattern).Hint("name a partition, such as orders-0, or all of a topic, such as 'orders-*'")
		}
	}
	return nil
}

// checkGiven refuses a --down or --running that is mistyped, since the steps would misjudge the intended broker.
func (s *session) checkGiven(flag string, ids []int32) error {
	for _, id := range ids {
		if !s.hasDisksOf(id) {
			return exit.Usagef("%s %d: no directory of broker %[2]d is among the inputs", flag, id).Hint("check the id, or add the broker's log directories")
		}
	}
	return nil
}

// findNodeFaults gives the runbook the findings about whole nodes. They decide whether a broker may start, so it needs
// them from every verb.
func (s *session) findNodeFaults() {
	list := s.findings
	if !s.opt.Files {
		list = s.inc.Findings()
	}
	s.addNodeFaults(list)
}

func (s *session) addNodeFaults(list []finding.Finding) {
	s.scope.NodeFindings = append(s.scope.NodeFindings, slices.DeleteFunc(slices.Clone(list), func(f finding.Finding) bool { return f.Severity == finding.Note })...)
}

func (s *session) hasDisksOf(id int32) bool {
	return slices.ContainsFunc(s.c.Brokers, func(b *logdir.Broker) bool { return b.IDKnown && b.ID == id })
}

func (s *session) hasBroker(id int32) bool {
	return s.hasDisksOf(id) || slices.ContainsFunc(s.inc.Clusters, func(cl *incident.Cluster) bool {
		return cl.State != nil && cl.State.Brokers[id] != nil
	})
}

// brokerNames lists the brokers among the inputs: the id, else the folder.
func brokerNames(brokers []*logdir.Broker) (names []string) {
	for _, b := range brokers {
		if x := b.String(); !slices.Contains(names, x) {
			names = append(names, x)
		}
	}
	return words.First(names, maxBrokerNames)
}

// maxBrokerNames bounds the names in a message.
const maxBrokerNames = 12

// brokerOf finds the copies of the broker that a flag names by id or folder, or nil for an empty name. It is
// bad usage if there is none, or it has no selected partition.
func (s *session) brokerOf(flag, name string) ([]*logdir.Broker, error) {
	if name == "" {
		return nil, nil
	}
	of := func(is func(b *logdir.Broker) bool) (out []*logdir.Broker) {
		for _, b := range s.c.Brokers {
			if is(b) {
				out = append(out, b)
			}
		}
		return out
	}
	named := of(func(b *logdir.Broker) bool { return b.IDKnown && strconv.Itoa(int(b.ID)) == name })
	if len(named) == 0 {
		named = of(func(b *logdir.Broker) bool { return b.Name == name })
	}
	list := brokerNames(named)
	switch {
	case len(named) == 0:
		return nil, exit.Usagef("%s %s: no broker among the inputs has this id or folder; they are %s", flag, name, strings.Join(brokerNames(s.c.Brokers), ", "))
	case len(list) > 1:
		return nil, exit.Usagef("%s %s: that folder has brokers %s; give a broker id", flag, name, strings.Join(list, ", "))
	}
	for p := range s.c.AllPartitions() {
		if s.in.Selects(p.Topic, p.Partition) && slices.Contains(named, p.LogDir.Broker) {
			return named, nil
		}
	}
	return nil, exit.Usagef("%s %s: broker %s has no copy of a selected partition", flag, name, list[0])
}

// anyLogDir reports whether there is a log directory with something in it to
// list.
func (s *session) anyLogDir() bool {
	return slices.ContainsFunc(s.c.Brokers, func(b *logdir.Broker) bool { return len(b.Dirs) > 0 })
}

// metadataLogs counts the copies of the metadata log among the inputs.
func (s *session) metadataLogs() int {
	n := 0
	for _, b := range s.c.Brokers {
		for _, d := range b.Dirs {
			if d.Metadata != nil {
				n++
			}
		}
	}
	return n
}

// nothingFound is the answer to inputs without any partition.
func (s *session) nothingFound() error {
	args := s.req.Paths
	what := "no partition directory (NAME-NUMBER with .log files or a leader-epoch-checkpoint)"
	switch {
	case s.metadataLogs() > 0:
		return fmt.Errorf("%s has only cluster metadata and %s, so there is nothing to compare; kafsck history and kafsck check read the metadata", strings.Join(args, ", "), what)
	case len(s.c.ZooKeeper) > 0 && !s.anyLogDir():
		return fmt.Errorf("%s has only ZooKeeper's data; add the log directory of at least one broker. kafsck check says whether ZooKeeper starts, and kafsck dump shows its files", strings.Join(args, ", "))
	case s.anyLogDir():
		return fmt.Errorf("no replica in %s: %s; kafsck check can still check the log directories themselves", strings.Join(args, ", "), what)
	}
	return fmt.Errorf("no Kafka data in %s: %s, no log directory (meta.properties, replication-offset-checkpoint), and no folder that contains one", strings.Join(args, ", "), what)
}

// partitions judges and counts all partitions, and collects their exit bits. It ends early if the user interrupts,
// which the caller learns from the context.
func (s *session) partitions(ctx context.Context, bits func(*incident.Partition) verdict.Status) iter.Seq[*incident.Partition] {
	return func(yield func(*incident.Partition) bool) {
		source := s.inc.SomePartitions(ctx, s.shard.Has)
		if s.merged != nil {
			source = s.merged.Partitions(ctx)
		}
		if s.evidence != nil {
			source = s.noteNewest(source)
		}
		for p := range source {
			if p.Facts = verdict.FactsOf(p); s.shardWriter != nil {
				s.shardWriter.Add(p)
			}
			if s.results != nil {
				s.results.Add(p)
			}
			s.scope.Add(p, verdict.AbsentBrokers(p))
			s.app.Fail(bits(p))
			if len(p.Errors) > 0 {
				s.app.Fail(exit.Incomplete)
			}
			if !yield(p) {
				return
			}
		}
	}
}

// errors are the failed reads that belong to no partition.
func (s *session) errors() []logdir.PathError { return slices.Concat(s.c.Errors, s.inc.Errors, s.late) }

// explainErrors reports failed reads on stderr.
func (s *session) explainErrors() {
	list := s.c.Errors
	if s.inc != nil {
		list = s.errors()
	}
	s.app.ComplainAll(list)
}

// finishError turns the end of a loop over partitions into the command's error.
func finishError(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return exit.ErrInterrupted
	}
	if err != nil {
		return &exit.Failure{Bits: exit.Incomplete, Err: errors.Join(errors.New("writing the result"), err)}
	}
	return nil
}

// notUsed reports inputs or filters that a verb found no use for after the case was opened.
func (s *session) notUsed(errs []logdir.PathError) {
	if len(errs) > 0 {
		s.c.Errors = append(s.c.Errors, errs...)
		s.scope.Errors += len(errs)
		s.app.Fail(exit.Incomplete)
	}
}

// changes returns notes about files that changed while the partitions were read. Files that cannot be checked
// become errors in s.late.
func (s *session) changes() (notes []logdir.Note) {
	if s.merged != nil {
		notes, s.late = s.merged.Late()
		s.app.Fail(verdict.StatusOf(false, len(s.late) > 0))
		return notes
	}
	if s.read == nil {
		return nil
	}
	var x input.Changes
	x.CheckPartitions(slices.DeleteFunc(input.AllPartitions(s.c), func(p *logdir.Partition) bool {
		return p != p.LogDir.Metadata && !s.read(p.Topic, p.Partition)
	}))
	if s.late = x.Failed; len(s.late) > 0 {
		s.app.Fail(exit.Incomplete)
	}
	return x.Notes()
}

// predictStarts predicts the start of every broker, as a phase of its own.
func (s *session) predictStarts(ctx context.Context, opt incident.StartOptions) (*incident.Starts, error) {
	bar := s.app.NewBar("predicting starts", 0)
	defer bar.Finish()
	for p := range s.c.AllPartitions() {
		if opt.Only == nil || opt.Only(p) {
			bar.Adjust(0, p.LogBytes())
		}
	}
	opt.Progress = bar.Add
	return s.inc.Start(ctx, opt)
}

// newPaths returns the settings with which the printers name things and decide how much to show.
func (s *session) newPaths(opt *incident.Options) *report.Paths {
	r := s.req
	stopped := r.InForce().Last(statement.Stopped) == statement.On
	table := nodes.Of(s.inc)
	withoutDirectory, unread := splitErrors(s.errors())
	return &report.Paths{
		WithoutDirectory: withoutDirectory, UnreadPaths: unread, HasEmptyFolder: slices.ContainsFunc(s.c.Errors, logdir.PathError.HasNoLogDir),
		Unused: console.UnusedPaths(r.OutDir()), Unfiltered: s.unfilteredCommand(), Down: opt.Down, Freed: opt.Freed,
		Typed: input.Locate(s.c), Again: r.CommandsOnDisk(s.unpacked(), s.scope.Bundles != ""),
		Ambiguous: input.AmbiguousNames(s.c, s.in), Mixed: report.MixedClusters(s.c.Brokers),
		ServerLogs: len(opt.ServerLogs) > 0, Stopped: stopped, CommandConfig: r.CommandConfig, ReleaseNamed: r.NamesKafka(), Full: r.Full, Proof: len(s.in.Partitions) > 0, OutDir: r.OutDir(),
		Progress: runbook.Progress{Running: opt.Running, Dead: opt.Dead, NoOutage: opt.NoOutage}, Inputs: r.TypedPaths(),
		Accepts: r.Accepts, Bundles: input.BundledBrokers(s.c), Unsure: table.Unsure(s.run.IsRecovered()),
		ByPartition:     len(s.in.Topics) > 0,
		TakeSteps:       s.app.TakeSteps,
		InFull:          fullRunCommand(r),
		LacksPartitions: s.lacksPartitions, Nodes: table, WithoutRecords: input.WithoutRecords(s.c), QuickBundles: input.HasQuickBundle(s.c), Unfinished: input.UnfinishedRepairs(s.c), Newer: newerKafka(s.c.Notes),
	}
}

// splitErrors returns the partitions that have no directory, and the paths of the other errors.
func splitErrors(list []logdir.PathError) (partitions, paths []string) {
	for _, e := range list {
		if missing, ok := errors.AsType[*incident.NoDirectoryError](e.Err); ok {
			partitions = append(partitions, missing.Partitions...)
		} else {
			paths = append(paths, e.Path)
		}
	}
	return partitions, lists.Distinct(paths)
}

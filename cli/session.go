package cli

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"kafsck/cli/console"
	"kafsck/cli/earlier"
	"kafsck/cli/folder"
	"kafsck/cli/input"
	"kafsck/cli/manifestrun"
	"kafsck/cli/metrics"
	"kafsck/cli/request"
	"kafsck/cli/restorer"
	"kafsck/cli/shard"
	"kafsck/format/restorecall"
	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/incident/knownfile"
	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/report/diagnosis"
	"kafsck/report/page"
	"kafsck/verdict"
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
	scope    page.Scope
	paths    *page.Paths
	progress *console.Progress
	// read selects the partitions whose .log files are read; nil selects none.
	read func(topic string, partition int32) bool
	// metadataFirst is set for a verb that answers from the metadata, so that it needs no partition directory.
	metadataFirst bool
	// lacksPartitions is set if some partition that had records is on none of the disks.
	lacksPartitions bool
	// findings are those that belong to no partition. It is empty unless the verb checks the files of log directories.
	findings []finding.Finding
	// nodeNotes are the notes that scope.NodeFindings leaves out. Only --fail-on note makes them count.
	nodeNotes []finding.Finding
	inputs    verdict.Inputs
	// late are reads that failed after the partitions were judged, and changed the notes on files that changed meanwhile.
	// Both are set by changes.
	late             []logdir.PathError
	changed          []logdir.Note
	isChangesChecked bool
	// question and fetched are nil without --bootstrap-server. isUnanswered is set if the cluster could not be asked.
	question     *restorecall.Question
	fetched      *restorer.Batches
	isUnanswered bool
	// diffRecords is nil without diff --records.
	diffRecords *diagnosis.DiffRecords

	// done is how far the operator has come. It is nil for a verb that does not ask.
	done *folder.Progress
	// run is the incident's folder, or nil. The fields below it belong to --keep and to the closing check.
	run     *folder.Run
	keeper  *folder.Keeper
	earlier *earlier.Evidence // nil until the inputs are open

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
		input.AddBackups(ctx, c, in.Selects)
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
		opt.Known = new(knownfile.List) // the closing check adds to it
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
	s.earlier = &earlier.Evidence{App: s.app, Request: s.req, Newest: s.inc, Options: s.opt, Selects: s.in.Selects, Listed: allowForCases, Compared: allowForEvidence}
	s.scope.Evidence, s.scope.FirstEvidence = s.shownEvidence()
	if folder.CanKeep(s.inc, s.req.InForce()) && !s.req.IsFiltered() {
		s.paths.NewFolder = name
		s.paths.FolderExists = open
	}
	if err := cmp.Or(s.readProgress(), s.checkClosing(ctx), s.earlier.CheckAcceptedTopics()); err != nil {
		return err
	}
	s.scope.BeforeRepair = s.lostBeforeRepair()
	if s.run == nil {
		return nil
	}
	return s.run.RecordStatements(ctx, s.inc) // only now are they known to fit the inputs
}

// readCluster reads the cluster's state, checks the brokers that flags name against it, and counts the inputs.
func (s *session) readCluster(ctx context.Context, opt incident.Options) error {
	s.inc, s.opt = incident.Open(s.c, opt), opt
	if err := s.checkOrder(); err != nil {
		return err
	}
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
	if err := cmp.Or(s.checkGiven("--down", opt.Down), s.checkGiven("--running", opt.Running), s.checkGiven("--new-disk", opt.NewDisks), s.checkDisputed(opt.Disputed)); err != nil {
		return err
	}
	if err := s.askCluster(ctx); err != nil {
		return err
	}
	if !s.metadataFirst {
		s.checkDirectories()
	}
	s.scope.CountNodes(s.inc)
	s.inputs = verdict.InputsOf(s.inc)
	s.openVerdict(verdict.Question{FailOn: finding.Warning})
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
		missing := slices.DeleteFunc(s.inc.MissingPartitions(), s.isLeftToLeader)
		s.inc.Errors, s.lacksPartitions = append(s.inc.Errors, missing...), len(missing) > 0
		s.findNodeFaults()
	}
}

func (s *session) close() {
	s.progress.Finish()
	s.c.Close()
	s.earlier.Close()
	s.fetched.Close()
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
	isNote := func(f finding.Finding) bool { return f.Severity == finding.Note }
	s.scope.NodeFindings = append(s.scope.NodeFindings, lists.Without(list, isNote)...)
	s.nodeNotes = append(s.nodeNotes, lists.Filter(list, isNote)...)
}

// checkDisputed refuses an answer that would apply to no partition. An answer in a folder may outlive its topic.
func (s *session) checkDisputed(answers []string) error {
	if len(answers) == 0 || s.run != nil {
		return nil
	}
	known := map[string]bool{}
	for p := range s.c.AllPartitions() {
		known[p.Name()] = true
		known[p.Topic] = true
	}
	for _, answer := range answers {
		names, _, _ := strings.Cut(answer, "=")
		for name := range strings.SplitSeq(names, ",") {
			if !known[name] {
				return exit.Usagef("--disputed %s: the inputs have no partition or topic %q", answer, name).Hint("kafsck ls lists them")
			}
		}
	}
	return nil
}

package cli

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/cli/request"
	"kafsck/incident"
	"kafsck/incident/topics"
	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/internal/outfile"
	"kafsck/internal/parse"
	"kafsck/logdir"
	"kafsck/report/clients"
	"kafsck/verdict"
)

type groupsOptions struct {
	out     string
	groups  input.Patterns
	asOf    asOfFlag
	members bool
	all     bool
}

// asOfFlag is --as-of: a time, or an offset in one partition of __consumer_offsets.
type asOfFlag struct {
	text      string
	moment    topics.AsOf
	partition int32 // of __consumer_offsets, -1 not given
}

func (f *asOfFlag) String() string { return f.text }
func (f *asOfFlag) Type() string   { return "TIME|OFFSET|PARTITION:OFFSET" }

func (f *asOfFlag) Set(s string) error {
	f.text, f.moment, f.partition = s, topics.AsOf{}, -1
	offset := s
	if p, rest, ok := strings.Cut(strings.TrimPrefix(s, "__consumer_offsets-"), ":"); ok {
		if n, err := strconv.ParseInt(p, 10, 32); err == nil && n >= 0 {
			f.partition, offset = int32(n), rest
		}
	}
	const leastTime = 1e12 // larger numbers are times in milliseconds, not offsets
	if n, err := parse.Number(offset); err == nil && (f.partition >= 0 || n < leastTime) {
		if f.partition < 0 && parse.LooksLikeSeconds(n) {
			return fmt.Errorf("this could be an offset or a time; write %ds for seconds since 1970, or PARTITION:%d for an offset", n, n)
		}
		f.moment.Bounded, f.moment.Offset = true, n
		return nil
	}
	if f.partition < 0 {
		if t, err := parse.Time(s); err == nil && t.First > 0 {
			f.moment.TimeMs = t.First
			return nil
		}
	}
	return fmt.Errorf("want a time such as 2026-11-30T01:52:00Z, an offset of __consumer_offsets such as 1200, or its partition and an offset such as 7:1200")
}

func newGroupsCommand(a *console.App) *cobra.Command {
	o := &groupsOptions{asOf: asOfFlag{partition: -1}}
	cmd := &cobra.Command{
		Use:   "groups PATH...",
		Short: "Show consumer groups and whether their positions still fit the logs",
		Long: `Show classic, KIP-848, share and streams groups with their positions, members and
state, from __consumer_offsets and __share_group_state. Each position is compared
with its log and with any lost records. kafsck shows what the group will skip or
read twice, what blocks it, and the reset that prevents a skip. If the offset
commits themselves may be lost, the answer is UNDETERMINED.

--group also reads the group's earlier commits. It says when a position went back,
had expired, or jumped over offsets that were deleted before the group read them. Add --server-log
to see jumps below the present log start too. The number of each group's commits
shows who fills __consumer_offsets.

--as-of shows the positions at a time, or before an offset in __consumer_offsets.
The logs are always taken as they are now. --topic and --partition select
positions, not inputs. A transactional commit counts only after its COMMIT marker.

Only records that survived compaction are visible, and only in the partitions of
__consumer_offsets that are among the inputs. Each group is stored in one of those
partitions. Only a running coordinator knows whether a member is still alive.` + pathHelp + exitHelp(
			"0  no group is affected",
			"1  a group skips, has skipped or rereads records, is blocked, or has read lost records; or offset commits were lost",
			"2  offset commits may be lost, something could not be read, or the group's partition of __consumer_offsets is not among",
			"   the inputs (3: both)",
			"4  refused: the --out directory exists or is inside a PATH"),
		Example: `  kafsck groups copies/
  kafsck groups --group billing copies/
  kafsck groups --server-log logs/ --out resets copies/
  kafsck groups --topic orders --members copies/broker-1 copies/broker-2
  kafsck groups --group billing --as-of 2026-11-30T01:52:00Z copies/`,
		Args: needPaths,
		RunE: func(cmd *cobra.Command, args []string) error { return runVerb(a, cmd, args, o, runGroups) },
	}
	f := cmd.Flags()
	addInputFlags(f)
	f.Var(&o.groups, "group", "only groups that match, such as 'billing*' (repeatable)")
	f.Var(&o.asOf, "as-of", "positions as of a time, or as of an offset in __consumer_offsets")
	f.BoolVar(&o.members, "members", false, "show each member and its assignment")
	f.BoolVar(&o.all, "all", false, "show every group and position, including deleted positions")
	f.StringVar(&o.out, "out", "", "write a script with all resets, and its input files, to the new `DIR`")
	addJudgeFlags(f)
	addFullFlag(f)
	return cmd
}

func runGroups(ctx context.Context, a *console.App, r *request.Request, o *groupsOptions) error {
	r.ReadsAllLogLines = true
	return judging(groupsCase)(ctx, a, r, o)
}

// groupsCase runs the verb on discovered inputs.
func groupsCase(ctx context.Context, a *console.App, r *request.Request, c *logdir.Case, o *groupsOptions, opt incident.Options) error {
	// --topic and --partition choose positions: the directories of other topics do not matter,
	// and __consumer_offsets always does.
	in := input.Options{Brokers: r.Input.Brokers}
	s, err := openCase(ctx, a, r, c, &in, opt)
	if err != nil {
		return err
	}
	defer s.close()
	s.scope.HotCopies, s.paths.Proof = s.inc.HotCopies, r.Input.NamesPartitions()
	var dir *outfile.Dir
	if o.out != "" {
		if dir, err = console.CreateDir(o.out, r.Paths); err != nil {
			return err
		}
		defer dir.Discard()
	}
	// Compare is set only after opening, because opening with it reports every partition that was not copied as an
	// error.
	var g *topics.Groups
	var homes []int32
	s.inc, g, homes = o.read(ctx, s.inc)
	if ctx.Err() != nil {
		return exit.ErrInterrupted
	}
	filter, committed := o.filter(r), map[input.PartitionID]bool{}
	if selects := filter.Partition; selects != nil {
		filter.Partition = func(topic string, partition int32) bool {
			committed[input.PartitionID{Topic: topic, Number: partition}] = true
			return selects(topic, partition)
		}
	}
	views := g.Views(filter)
	s.scope.Omitted.Filtered = r.IsFiltered()
	s.notUsed(r.Input.Unmatched(c, slices.Collect(maps.Keys(committed))...))
	if err := o.onePartition(views); err != nil {
		return err
	}
	failed := slices.Concat(g.Errors, g.Shares.Errors)
	s.scope.Errors += len(failed)
	var gaps []topics.CommitGap
	for p := range s.inc.MeetGroups(ctx, views) {
		p.Errors = slices.DeleteFunc(p.Errors, func(e logdir.PathError) bool {
			return slices.ContainsFunc(failed, func(known logdir.PathError) bool { return known.Path == e.Path })
		})
		s.scope.Add(p, p.AbsentReplicas().NotGiven)
		failed = append(failed, p.Errors...)
		if gap, ok := incident.CommitGapIn(p); ok && o.concerns(gap, g, views) {
			gaps = append(gaps, gap)
		}
	}
	if len(failed) > 0 {
		a.Fail(exit.Incomplete)
	}
	if ctx.Err() != nil {
		return exit.ErrInterrupted
	}
	missing := o.missingGroups(s.inc, g, views)
	deletedMs := s.inc.PositionsDeletedMs()
	mayBeDeleted := deletedMs > 0 && len(views) == 0 && len(o.groups) > 0
	if len(missing) > 0 || mayBeDeleted {
		a.Fail(exit.Incomplete)
	} else {
		var found []input.Matcher
		for _, v := range views {
			found = append(found, input.MatchName(v.Group))
		}
		s.notUsed(o.groups.Unmatched("--group", found))
	}
	a.Fail(verdict.GroupsStatus(g, views, gaps))
	x := &clients.Groups{Paths: s.paths, Scope: &s.scope, Groups: g, Views: views, Clusters: len(s.inc.Clusters), Homeless: missing, Gaps: gaps, Out: o.out,
		AsOf: o.asOf.text, Members: o.members, All: o.all || s.paths.Full, Chosen: len(o.groups) > 0, OnlyHomes: homes != nil, DeletedMs: deletedMs}
	x.Notes = slices.Concat(incident.CoordinatorNotes(s.inc, views), incident.UnservedGroupNotes(s.inc, views))
	if dir != nil {
		if err := writeElectionFiles(dir, x.Files()); err != nil {
			return err
		}
	}
	answer := s.decide(x.Question())
	switch {
	case a.JSON:
		j := a.JSONWriter("groups")
		j.Notes(slices.Concat(s.c.Notes, x.Notes))
		j.Errors(s.errors())
		j.Groups(x)
		j.Errors(failed)
		j.Steps(answer.Steps)
		return s.endJSON(ctx, j, false)
	case a.Quiet:
	default:
		err = x.Print(a.Stdout)
	}
	s.progress.Finish()
	s.explainErrors()
	a.ComplainAll(failed)
	return finishError(ctx, err)
}

// read returns the groups at the requested moment, and the incident in which to judge them. If every named group is in
// the partition of __consumer_offsets where it belongs, only those partitions are read, and homes lists them.
func (o *groupsOptions) read(ctx context.Context, opened *incident.Incident) (inc *incident.Incident, g *topics.Groups, homes []int32) {
	query := topics.GroupQuery{AsOf: o.asOf.moment, Counts: true, Follows: o.groupFilter()}
	read := func() {
		inc = opened.With(func(opt *incident.Options) {
			opt.Compare = true
			opt.Transactions = true
			opt.Indexes = true
			opt.OffsetsPartitions = homes
		})
		g = inc.QueryGroups(ctx, query)
	}
	if len(o.groups) > 0 && !slices.ContainsFunc(o.groups, isPattern) && o.asOf.partition < 0 {
		homes = opened.GroupHomes(o.groups)
		read()
		found := g.Views(topics.GroupFilter{Group: query.Follows, OffsetsPartition: -1})
		if len(opened.Clusters) == 1 && len(found) == len(lists.Distinct(slices.Clone(o.groups))) {
			return inc, g, homes
		}
	}
	homes = nil
	read()
	return inc, g, nil
}

// concerns reports whether a gap may hold commits of the requested groups. Unless the groups are named, every gap may.
func (o *groupsOptions) concerns(gap topics.CommitGap, g *topics.Groups, views topics.GroupViews) bool {
	return len(o.groups) == 0 || slices.ContainsFunc(o.groups, func(name string) bool { return isPattern(name) || g.MayKeep(gap, name, views) })
}

func isPattern(name string) bool { return strings.ContainsAny(name, `*?[\,`) }

// groupFilter returns what --group selects, or nil for all.
func (o *groupsOptions) groupFilter() func(group string) bool {
	if len(o.groups) == 0 {
		return nil
	}
	return o.groups.Match
}

func (o *groupsOptions) filter(r *request.Request) topics.GroupFilter {
	f := topics.GroupFilter{OffsetsPartition: o.asOf.partition, Group: o.groupFilter()}
	if r.IsFiltered() {
		f.Partition = r.Input.Selects
	}
	return f
}

// onePartition refuses an --as-of offset if the groups are in different partitions of __consumer_offsets.
func (o *groupsOptions) onePartition(views topics.GroupViews) error {
	if !o.asOf.moment.Bounded || o.asOf.partition >= 0 {
		return nil
	}
	for _, v := range views {
		if v.Partition != views[0].Partition || v.Cluster != views[0].Cluster {
			return exit.Usagef("--as-of %s is ambiguous, because these groups are stored in several partitions of __consumer_offsets", o.asOf.text).
				Hint("name the partition, as in --as-of %d:%s, or select one group with --group", views[0].Partition, o.asOf.text)
		}
	}
	return nil
}

// missingGroups are groups asked for by name that were not found because their partition of
// __consumer_offsets is not among the inputs.
func (o *groupsOptions) missingGroups(inc *incident.Incident, g *topics.Groups, views topics.GroupViews) []string {
	var out []string
	for _, name := range o.groups {
		if isPattern(name) || slices.ContainsFunc(views, func(v *topics.GroupView) bool { return v.Group == name }) {
			continue
		}
		for _, cl := range inc.Clusters {
			if why := g.WhyAbsent(cl, name); why != "" {
				out = append(out, why)
			}
		}
	}
	if n := o.asOf.partition; n >= 0 && !slices.ContainsFunc(g.Partitions, func(p *topics.InternalPartition) bool { return p.Number == n && p.From != nil }) {
		out = append(out, fmt.Sprintf("partition %d of __consumer_offsets is not among the inputs, or could not be read", n))
	}
	return out
}

package state

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/words"
	"kafsck/logdir"
	"kafsck/tui/internal/ui"
)

// Headline returns the verdict so far as one paragraph of raw text.
func (w *Session) Headline() (narrate.Level, string) {
	statements := w.Statements()
	var sentences []string
	for _, s := range statements {
		sentences = append(sentences, s.Text)
	}
	return statements[0].Level, strings.Join(sentences, " ")
}

// Statements returns the verdict so far, the worst first. It is never empty.
func (w *Session) Statements() (lines narrate.Lines) {
	switch {
	case w.Err != nil:
		return narrate.Lines{{Level: narrate.LevelUnread, Text: "NOT READ: " + w.Err.Error()}}
	case w.Source == nil:
		return narrate.Lines{{Text: "Looking for Kafka's directories …"}}
	}
	v := w.verdict()
	class, progress := v.Class(), ""
	if done := words.Comma(w.analysed) + " of " + words.Count(len(w.Refs), "partition", "partitions") + " analysed"; !w.Complete {
		progress = words.If(w.stopped, " (stopped: "+done+")", " so far ("+done+")")
	}
	switch {
	case class == verdict.OK && !w.Complete:
		return narrate.Lines{{Text: "Nothing found" + progress + "."}}
	case class == verdict.OK && len(w.Refs) == 0:
		return narrate.Lines{{Level: narrate.LevelOK, Text: "OK: nothing is damaged. The inputs hold no partition of a topic." + w.metadataHint()}}
	case class == verdict.OK && (w.preliminary || w.unreadBytes > 0):
		lines.Add("", "QUICK OK: no loss and no damage were found in what was read"+progress+"."+narrate.KnownSentences(&v.Known))
	default:
		lines.At(narrate.ClassLevel(class), "", narrate.ClassSentence(&v, class)+progress+"."+narrate.KnownSentences(&v.Known))
	}
	if v.Unread > 0 {
		lines.At(narrate.LevelUnread, "", "NOT READ: "+words.Some(w.unread, 1)+".")
	}
	for _, k := range v.Classes() {
		if k != class && k > verdict.Warning && k != verdict.NotRead {
			lines.At(narrate.ClassLevel(k), "", narrate.ClassSentence(&v, k)+".")
		}
	}
	if w.verifying != nil {
		full := w.verifying.verdict()
		for _, k := range full.Classes() {
			if k > verdict.Warning && !slices.Contains(v.Classes(), k) {
				lines.At(narrate.ClassLevel(k), "", narrate.ClassSentence(&full, k)+" so far.")
			}
		}
	}
	back := narrate.WayBack{Remains: &v.Remains}
	if s := back.DeletedSentence(); s != "" {
		lines.Add("", words.Capital(s)+". "+back.Lifetime())
	}
	if s := back.StraySentence(); s != "" {
		lines.Add("", "The "+s+".")
	}
	if class <= verdict.Warning {
		lines.Add("", back.RetentionSentence())
	}
	advice, commands := v.CollectAdvice()
	for _, text := range append([]string{verdict.HotCopy(w.Source.Incident.HotCopies), verdict.BundleScope(w.Source.Incident.Case), v.CopyAdvice(), advice}, commands...) {
		lines.Add("", text)
	}
	return lines
}

func (r *results) verdict() verdict.Case {
	v := r.overall
	v.Unread = len(r.unread)
	return v
}

// metadataHint says where to look when only cluster metadata was given.
func (w *Session) metadataHint() string {
	for _, b := range w.Source.Incident.Case.Brokers {
		if slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool { return d.Metadata != nil }) {
			return " Press M for the partitions in the cluster metadata."
		}
	}
	return ""
}

// ScopeNote says what the verdict has not read. It is empty once everything is verified.
func (w *Session) ScopeNote() (lines narrate.Lines) {
	if !w.preliminary && w.unreadBytes > 0 {
		lines.At(narrate.LevelWarning, "", "The bundles were collected with --quick, which did not read "+ui.HumanBytes(w.unreadBytes)+" of the logs. Damage there would go unseen.")
		return lines
	}
	if !w.preliminary || w.analysed == 0 {
		return nil
	}
	text := "This is the quick verdict."
	if w.unreadBytes > 0 {
		text += " It has not read " + ui.HumanBytes(w.unreadBytes) + " of the logs, where damage would go unseen."
	}
	switch {
	case w.stopped:
		text += " Press R on the first screen to read everything."
	case w.verifying != nil:
		text += fmt.Sprintf(" Partitions verified: %s of %s.", words.Comma(w.verifying.analysed), words.Comma(len(w.Refs)))
	}
	lines.At(narrate.LevelWarning, "", text)
	return lines
}

// BytesRead returns how much of the logs has been read.
func (w *Session) BytesRead() int64 { return w.logBytes - w.unreadBytes }

// Recoverable reports whether a copy among the inputs has some of the lost records.
func (w *Session) Recoverable() bool { return onDisk(w.overall.Missing()) }

func onDisk(t verdict.Totals) bool {
	return slices.ContainsFunc(t.Holders, func(b incident.BrokerRef) bool { return !b.IsRemoteTier() })
}

// Step is the first thing to do about a verdict.
type Step uint8

// The steps. They follow the order of the "Next:" lines of the text verdict.
const (
	NoStep Step = iota
	SaveLost
	PlanRepair
	AddDisks
	ChooseLeaders
	ReadFindings
	LookAtWorst
)

// wait returns the missing disks that may decide what is lost.
func (w *Session) wait() verdict.Wait {
	inc := w.Source.Incident
	controller := slices.ContainsFunc(inc.Clusters, func(cl *incident.Cluster) bool { return slices.ContainsFunc(cl.Brokers, cl.IsDedicatedController) })
	return w.overall.Advice.Wait.Given(inc.HotCopies, controller)
}

// KeepStopped returns the brokers whose start can delete the last copy of records, whether their
// disks are among the inputs or not.
func (w *Session) KeepStopped() []incident.BrokerRef {
	advice, wait := &w.overall.Advice, w.wait()
	brokers := verdict.Union(nil, slices.Concat(advice.KeepStopped, advice.ExtendFirst, w.overall.Known.ExtendFirst, wait.KeepStopped, wait.Holders)...)
	for _, file := range advice.Save {
		brokers = verdict.Union(brokers, file.Broker)
	}
	for _, id := range advice.AskFor {
		brokers = verdict.Union(brokers, incident.BrokerRef{ID: id, Known: true, Name: ui.Itoa(id)})
	}
	return brokers
}

// FirstStep returns the first thing to do. Saving lost records comes before anything that changes a log.
func (w *Session) FirstStep() Step {
	v, wait := w.verdict(), w.wait()
	class, extend := v.Class(), v.Extension.Needed || len(v.Advice.ExtendFirst) > 0
	worseThanDamage := slices.ContainsFunc(v.Classes(), func(c verdict.Class) bool { return c > verdict.Damaged && c != verdict.Repairable })
	switch {
	case onDisk(v.Gone):
		return SaveLost
	case extend && wait.Forbids():
		return AddDisks
	case extend:
		return PlanRepair
	case onDisk(v.Missing()) && (wait.Any() || worseThanDamage || !w.plan.Planned):
		return SaveLost
	case wait.Any():
		return AddDisks
	case w.plan.Planned && !worseThanDamage && class > verdict.OK:
		return PlanRepair
	case class == verdict.NoLeader || class == verdict.LosesAnyway || class == verdict.Undetermined && v.OnlyCrashed() && slices.Contains(v.Classes(), verdict.NoLeader):
		return ChooseLeaders
	case class == verdict.Damaged || class == verdict.Warning:
		return ReadFindings
	case class > verdict.OK && len(w.Refs) > 0:
		return LookAtWorst
	}
	return NoStep
}

// Advice says which brokers to keep stopped and, once all partitions are analysed, what to do first.
func (w *Session) Advice() (lines narrate.Lines) {
	if w.Source == nil {
		return nil
	}
	wait := w.wait()
	if keep := w.KeepStopped(); len(keep) > 0 {
		lines.At(narrate.LevelWarning, "", "Keep "+narrate.Brokers(keep)+" stopped: a start can delete records for good.")
	}
	if n := len(wait.MayBeDown); n > 0 {
		lines.At(narrate.LevelWarning, "", "If "+narrate.Brokers(wait.MayBeDown)+words.Plural(n, " is down, keep it", " are down, keep them")+" stopped.")
	}
	if !w.Complete {
		return lines
	}
	switch w.FirstStep() {
	case SaveLost:
		lines.Add("", "Press e to save the "+words.If(onDisk(w.overall.Gone), "lost records.", "records that are at risk."))
	case PlanRepair:
		lines.Add("", w.planAdvice())
	case ChooseLeaders:
		lines.Add("", "Choose the leaders with: "+w.Command("predict", w.ReleaseFlag("leader")...))
	case ReadFindings:
		lines.Add("", "Press F to read the findings.")
	case LookAtWorst:
		lines.Add("", "Open the first topic to see why.")
	}
	if wait.Any() {
		lines.Add("", missingDisks(wait))
	}
	if r := &w.overall.Remains; len(r.Deleted())+len(r.Topics(incident.RemovedAsStray)) > 0 {
		lines.Add("", "If the removed records are needed, this shows how to keep the files and get them back: "+w.Command(""))
	}
	return lines
}

func (w *Session) planAdvice() string {
	if len(w.overall.Extension.Brokers) > 0 { // with bundles, each broker makes its own plan
		return "Extend the replicas. This command lists the steps: " + w.Command("")
	}
	flags := []string{"plan"}
	if w.plan.Records {
		flags = append(flags, "--level", "records")
	}
	return "Plan a repair with: " + w.Command("repair", append(flags, "--out", "plan.json")...)
}

func missingDisks(wait verdict.Wait) string {
	var add []string
	if disks := verdict.Union(wait.Disks, wait.Holders...); len(disks) > 0 {
		add = append(add, "the log directories of "+narrate.Brokers(disks))
	}
	if len(wait.MayBeDown) > 0 {
		add = append(add, wait.Evidence())
	}
	return words.If(wait.Leaderless, "Elect no leader yet. ", "") + "Add " + words.List(add) + " to the inputs."
}

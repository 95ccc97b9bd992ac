package report

import (
	"errors"

	"kafsck/format/manifest"
	"kafsck/incident/commitment"
	"kafsck/incident/finding"
	"kafsck/logdir"
	"kafsck/repair/apply"
	"kafsck/report/page"
	"kafsck/verdict"
)

type summaryLine struct {
	Type          string `json:"type"`
	ExitCode      int    `json:"exitCode"`
	Brokers       int    `json:"brokers"`
	Partitions    int    `json:"partitions"`
	Replicas      int    `json:"replicas"`
	Segments      int    `json:"segments"`
	Batches       int64  `json:"batches"`
	Bytes         int64  `json:"bytes"`
	BytesVerified int64  `json:"bytesVerified"`
	Errors        int    `json:"errors"`

	Manifest *manifest.Citation `json:"manifest,omitempty"`
	Known    *knownTotalsLine   `json:"known,omitempty"`
	Quick    *quickLine         `json:"quick,omitempty"`

	Conditions []string      `json:"conditions,omitempty"`
	Coverage   *coverageLine `json:"coverage,omitempty"`
}

type coverageLine struct {
	MayLackInputs   bool           `json:"mayLackInputs"`
	Filtered        bool           `json:"filtered"`
	NotCompared     map[string]int `json:"notCompared,omitempty"`
	KeysNotCompared []string       `json:"keysNotCompared,omitempty"`
	Leaderless      []string       `json:"leaderless,omitempty"`
	Period          *periodLine    `json:"period,omitempty"`
}

type periodLine struct {
	FromMs         int64 `json:"fromTimeMs,omitempty"`
	ToMs           int64 `json:"toTimeMs,omitempty"`
	UncleanOutside int   `json:"uncleanOutside"`
	IsCovered      bool  `json:"covered"`
}

// coverageLineOf returns nil if nothing limits the result.
func coverageLineOf(v *verdict.Coverage) *coverageLine {
	l := &coverageLine{v.MayLackInputs(), v.Omitted.Filtered, v.Uncompared(), v.Seen.KeysUncompared, v.Omitted.Leaderless, (*periodLine)(v.Period)}
	isNarrowed := l.MayLackInputs || l.Filtered || l.Period != nil
	if !isNarrowed && len(l.NotCompared)+len(l.KeysNotCompared) == 0 {
		return nil
	}
	return l
}

type quickLine struct {
	SkippedBytes int64 `json:"skippedBytes"`
	SkippedLogs  int   `json:"skippedLogs"`
}

// quickLineOf returns nil for a full run.
func quickLineOf(q verdict.QuickScope) *quickLine {
	if !q.Used {
		return nil
	}
	return &quickLine{q.SkippedBytes, q.SkippedLogs}
}

type judgedSummaryLine struct {
	summaryLine
	NotJudged   int            `json:"notJudged"`
	Divergences int            `json:"divergences"`
	Losses      map[string]int `json:"losses"`
	Findings    map[string]int `json:"findings"`
}

// Summary ends the JSON output. judged is true if partitions were judged, not only listed.
func (j *JSON) Summary(s *page.Scope, exitCode int, judged bool) {
	j.hotCopies(s.HotCopies)
	l := judgedSummaryLine{summaryLine: summaryLine{"summary", exitCode, s.Brokers, s.Partitions, s.Replicas, s.Segments, s.Batches, s.Bytes, s.BytesVerified, s.Errors, s.Manifest, knownTotalsOf(&s.Known), quickLineOf(s.Quick), nil, coverageLineOf(page.Covered(s))}}
	for _, c := range page.Premises(s).Conditions() {
		l.Conditions = append(l.Conditions, c.Name)
	}
	if !judged {
		j.Line(l.summaryLine)
		return
	}
	l.NotJudged, l.Divergences, l.Losses, l.Findings = s.NotJudged, s.Divergences, map[string]int{}, map[string]int{}
	for _, g := range []commitment.Grade{commitment.Yes, commitment.Unknown, commitment.No} {
		l.Losses[string(g)] = s.Losses[g]
	}
	for sev, n := range s.Findings {
		l.Findings[finding.Severity(sev).String()] = n
	}
	j.Line(l)
}

type noteLine struct {
	Type    string   `json:"type"`
	Kind    string   `json:"kind"`
	Paths   []string `json:"paths"`
	Message string   `json:"message"`
}

// Notes writes what a reader of the result should know about the inputs.
func (j *JSON) Notes(notes []logdir.Note) {
	for _, n := range notes {
		j.Line(noteLine{"note", n.Kind.String(), orEmpty(n.Paths), n.Text})
	}
}

type errorLine struct {
	Type       string `json:"type"`
	Path       string `json:"path"`
	Message    string `json:"message"`
	Unverified bool   `json:"failedVerification,omitempty"`
}

// Errors writes what could not be read.
func (j *JSON) Errors(list []logdir.PathError) {
	for _, e := range list {
		_, isUnverified := errors.AsType[*apply.Failed](e.Err)
		j.Line(errorLine{"error", e.Path, e.Err.Error(), isUnverified})
	}
}

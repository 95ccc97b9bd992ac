package tui

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"kafsck/commitment"
	"kafsck/incident"
	"kafsck/internal/verdict"
	"kafsck/internal/visible"
	"kafsck/internal/words"
)

// lossScreen lists what is lost, and below the evidence of the selected range. Where
// nobody rules it lists what each candidate would lose.
type lossScreen struct {
	subject
	split
	// of names the candidate whose losses are shown, nil: those of the partition.
	of   *incident.Candidacy
	list []listedLoss
}

// newLoss lists what a partition has lost.
func newLoss(w *session, r screenRoute) screen {
	return newLossOf(subject{session: w, index: r.partition}, nil)
}

// newLossOf shows what a candidate leader would lose.
func newLossOf(a subject, c *incident.Candidacy) screen {
	return &lossScreen{subject: a, split: split{table: newTable(lossRows(nil, nil), 1)}, of: c}
}

func (s *lossScreen) title() string {
	if s.of != nil {
		return "lost if broker " + s.of.Copy.Broker.Name + " leads"
	}
	return "loss"
}

func (s *lossScreen) command() string {
	if s.of != nil {
		return s.commandFor("predict", "leader")
	}
	return s.commandFor("loss")
}

func (s *lossScreen) bindings() []binding { return s.links(nil, toLeader, toDiff, toHistory) }

func (s *lossScreen) start() task {
	if s.of == nil {
		if w := s.load(); w != nil {
			return w
		}
	}
	return s.show()
}

// show lists the losses of the candidate, else of the partition, else of every possible leader.
func (s *lossScreen) show() task {
	s.list = nil
	add := func(losses []incident.Loss, leader string) {
		for i := range losses {
			s.list = append(s.list, listedLoss{&losses[i], leader})
		}
	}
	if s.of != nil {
		add(s.of.Losses, s.of.Copy.Broker.Name)
	} else if add(s.result.Losses, ""); s.list == nil {
		for _, c := range s.result.Candidates {
			add(c.Losses, c.Leader.Name)
		}
	}
	return s.setRows(lossRows(s.result, s.list))
}

func (s *lossScreen) deliver(v any, ctl control) task {
	if s.accept(v) {
		return s.show()
	}
	return nil
}

func (s *lossScreen) handle(in intent, ctl control) task {
	if in == open && s.row() >= 0 && s.result != nil { // nil while it is read again
		s.openLost(s.list[s.row()].loss, ctl)
	}
	return s.split.handle(in, ctl)
}

// openLost jumps to the first lost record on a copy that holds it.
func (s *lossScreen) openLost(l *incident.Loss, ctl control) {
	if l.From == nil {
		ctl.warn("its offsets are not recorded: there is nothing to jump to")
		return
	}
	for i := range l.Copies {
		if c := copyOf(s.result, &l.Copies[i]); c != nil {
			s.openOffset(c, *l.From, ctl)
			return
		}
	}
	switch {
	case len(l.Copies) > 0:
		ctl.warn("its holder cannot be opened here: %s", visible.Escape(l.Copies[0].File))
	case len(l.AskFor) > 0:
		ctl.warn("no copy here holds it; the disk of broker %s, not among the inputs, may", idsText(l.AskFor))
	default:
		ctl.warn("no copy among these inputs holds it")
	}
}

func (s *lossScreen) view(w, h int, st *theme) string {
	if s.result == nil {
		return s.waiting(w, st)
	}
	l, text := s.subject.headline()
	if s.of != nil {
		l, text = levelLoss, fmt.Sprintf("If broker %s leads, in epoch %d: %s.", s.of.Copy.Broker.Name, s.of.Epoch, candidateLoses(s.result.Topic, s.of.Losses))
		if s.of.LostAll() == 0 {
			l = levelOK
		}
	}
	head := s.subject.head(l, text, w, h, st)
	if s.rows.count == 0 {
		return stack(head, "", st.dim.Render("No record is missing from the leader's log."))
	}
	return s.viewSplit(head, func(i int) detailLines { return lossDetails(s.session, s.result, s.list[i].loss) }, w, h, st)
}

// listedLoss is a loss, and the candidate under whom it would be one.
type listedLoss struct {
	loss  *incident.Loss
	leads string // "" the ruling leader
}

func (x listedLoss) severity() level {
	switch {
	case x.loss.Committed == commitment.No:
		return levelNote
	case x.loss.Committed == commitment.Yes && x.leads == "":
		return levelLoss
	}
	return levelWarning
}

func lossRows(p *incident.Partition, list []listedLoss) *rows {
	return &rows{
		count:    len(list),
		severity: func(i int) level { return list[i].severity() },
		json:     func(i int) any { return lossJSON(p, list[i]) },
		columns: []column{
			textColumn("offsets", 30, func(i int) string { return lossRange(list[i].loss) }).
				valued(func(i int) any { return orNil(*cmp.Or(list[i].loss.From, new(int64(-1)))) }),
			numberColumn("records", words.Comma, func(i int) int64 { return *list[i].loss.Records }).
				unless(func(i int) bool { return list[i].loss.Records == nil }, "?"),
			textColumn("committed", 0, func(i int) string { return string(list[i].loss.Committed) }),
			textColumn("held by", 20, func(i int) string { return cmp.Or(brokerNames(list[i].loss.HeldBy), "nobody here") }),
			textColumn("epochs", 16, func(i int) string { return words.Join(list[i].loss.Epochs, " ") }),
			textColumn("cause", 24, func(i int) string { return list[i].loss.Cause }),
			textColumn("acknowledged", 0, func(i int) string { return string(list[i].loss.Acknowledged) }),
			textColumn("if leads", 0, func(i int) string { return list[i].leads }),
			clockColumn("written", func(i int) int64 { return list[i].loss.FirstMs }),
		},
	}
}

// lossJSON returns the loss line of --json.
func lossJSON(p *incident.Partition, x listedLoss) any {
	l := x.loss
	held := []any{}
	for _, b := range l.HeldBy {
		held = append(held, brokerJSON(b))
	}
	kinds := []any{}
	for _, e := range l.Evidence {
		kinds = append(kinds, map[string]any{"kind": e.Kind, "says": e.Says, "claim": e.Claim, "source": e.Source})
	}
	out := map[string]any{"type": "loss", "partition": p.Name, "topicId": orNull(p.TopicID), "from": l.From, "to": l.To, "records": l.Records, "dataRecords": l.DataRecords, "abortedRecords": l.AbortedRecords, "epochs": l.Epochs, "basis": l.Basis,
		"toExact": l.ToExact, "committed": l.Committed, "acknowledged": l.Acknowledged, "evidence": kinds, "heldBy": held, "cause": l.Cause}
	if x.leads != "" {
		out["ifLeads"] = x.leads
	}
	return out
}

// lossDetails tells one loss: the grade with all proofs, for and against, who holds it,
// and which groups had read it.
func lossDetails(w *session, p *incident.Partition, l *incident.Loss) (d detailLines) {
	switch l.Committed {
	case commitment.Yes:
		d.at(levelLoss, "committed", "yes: a producer with acks=all may have been told that these records are safe")
	case commitment.No:
		d.at(levelNote, "committed", "no: these records were never committed; a producer with acks=1 may have been told ok")
	default:
		d.at(levelWarning, "committed", "unknown: nothing proves that these records were replicated, and nothing that they were not")
	}
	if c := verdict.CountOf(p.Topic, l); c.Apart() != "" {
		d.add("records", "%s, plus %s", c.Phrase(""), c.Apart())
	}
	proofs := slices.Clone(l.Evidence)
	rank := map[commitment.Grade]int{commitment.Yes: 0, commitment.No: 1, commitment.Unknown: 2}
	slices.SortStableFunc(proofs, func(a, b commitment.Evidence) int { return cmp.Compare(rank[a.Says], rank[b.Says]) })
	for _, e := range proofs {
		text := fmt.Sprintf("%s: %s", e.Says, e.Claim)
		if e.Source != "" {
			text += "; see " + e.Source
		}
		d.add(string(e.Kind), "%s", text)
	}
	if l.Acknowledged != "" && l.Acknowledged != commitment.AckedUnknown {
		d.add("acknowledged", "%s", string(l.Acknowledged))
	}
	for i := range l.Copies {
		c := &l.Copies[i]
		d.add(first(i == 0, "still held by"), "broker %s (%s): %s", c.Broker.Name, c.State, c.File)
	}
	switch {
	case len(l.Copies) == 0 && len(l.AskFor) > 0:
		d.at(levelWarning, "still held by", "no copy here; broker %s, not among the inputs, may hold these records: copy that disk before it is started", idsText(l.AskFor))
	case len(l.Copies) == 0:
		d.add("still held by", "no copy among these inputs")
	case l.Counts():
		if stop := verdict.Advise(p).KeepStopped; len(stop) > 0 {
			d.add("", "Keep broker %s stopped: truncating as a follower would destroy lost records.", brokerNames(stop))
		}
	}
	if l.Basis == "trace" {
		d.add("basis", "a trace: the records themselves are in no copy")
	}
	cause := l.Cause
	if e := l.Election; e != nil {
		kind := "clean election"
		if e.Unclean {
			kind = "unclean election"
		}
		cause += fmt.Sprintf(": %s of broker %d for epoch %d, %s, metadata offset %d", kind, e.Leader, e.Epoch, clock(e.TimeMs), e.Offset)
	}
	d.add("cause", "%s", cause)
	if l.FirstMs >= 0 {
		d.add("written", "%s – %s (by the producers' clocks, where the topic takes CreateTime)", clock(l.FirstMs), clock(max(l.LastMs, l.FirstMs)))
	}
	for i := range l.Groups {
		g := &l.Groups[i]
		text := fmt.Sprintf("%s had read up to offset %d; it stands at %d and meets: %s", g.Group, g.Read-1, g.Position, g.Meets)
		if g.Why != "" {
			text += " (" + g.Why + ")"
		}
		d.add(first(i == 0, "groups"), "%s", text)
	}
	if l.GroupsUnknown != "" {
		d.add(first(len(l.Groups) == 0, "groups"), "%s", l.GroupsUnknown)
	}
	if len(l.Copies) > 0 && l.From != nil && l.To != nil && w.source != nil {
		if c := copyOf(p, &l.Copies[0]); c != nil {
			for _, seg := range slices.Backward(c.Log.Segments) {
				if seg.BaseOffset <= *l.From {
					d.add("next", "%s", visible.Command("kafsck", "dump", "--offsets", fmt.Sprintf("%d..%d", *l.From, *l.To-1), "--records", w.typed(seg.Log.Path)))
					break
				}
			}
		}
	}
	return d
}

// first is a label on the first of several lines only.
func first(is bool, label string) string {
	if is {
		return label
	}
	return ""
}

func (s *lossScreen) hints() []keyHint { return []keyHint{{"enter", "first record"}} }

// brokerNames joins the names of brokers.
func brokerNames(list []incident.BrokerRef) string {
	var items []string
	for i, b := range list {
		if i == 6 {
			items = append(items, fmt.Sprintf("%d more", len(list)-i))
			break
		}
		items = append(items, b.Name)
	}
	return strings.Join(items, ", ")
}

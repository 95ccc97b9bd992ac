package check

import (
	"cmp"
	"slices"
	"strings"

	"kafsck/format/serverlog"
	"kafsck/internal/lazy"
	"kafsck/internal/lists"
)

// diagnose finds the cause in a log, in an excerpt or in a single message.
func diagnose(broker string, run serverlog.Run) FailedStart {
	x := FailedStart{Run: run, Broker: broker, Message: unknownFailure}
	switch {
	case run.Failure != nil:
		x.explainFailure()
	case run.Interrupted > 0:
		x.blame(stoppedInRecovery, run.Loading)
	default:
		x.explainWithoutFailure()
	}
	x.UnknownError = shortenBinary(x.UnknownError)
	return x
}

// binaryData matches from the first to the last of five or more characters that are no text. Kafka quotes a damaged
// line in full, and a file of zeros is a single line.
var binaryData = lazy.Regexp(`(?s)(?:(?:[\x00-\x08\x0e-\x1a\x1c-\x1f\x{fffd}]|\\u0000).*){4}(?:[\x00-\x08\x0e-\x1a\x1c-\x1f\x{fffd}]|\\u0000)`)

func shortenBinary(line string) string {
	if at := binaryData().FindStringIndex(line); at != nil {
		return line[:at[0]] + "(binary data)" + line[at[1]:]
	}
	return line
}

// explainFailure prefers an error that names a cause, and then an unknown one, to one that only states an effect.
func (x *FailedStart) explainFailure() {
	if x.blameFirst(causeMessages, x.Errors) || x.blameFirst(generalMessages, x.Errors) {
		return
	}
	failure := []serverlog.Entry{*x.Failure}
	if x.Failure.Unlogged && x.blameFirst(runningMessages, failure) { // a client has ended
		x.Run = serverlog.Run{Errors: failure}
		return
	}
	// The errors of the shutdown that follows a failure are not its cause.
	upToFailure := x.Errors[:x.ErrorsBefore+1]
	for i := range slices.Backward(upToFailure) {
		e := &upToFailure[i]
		if _, isEffect := rowFor(effectMessages, e); !isEffect && !onlyGivesUp(e) {
			part, _ := failedPart(e)
			x.blame(part, e)
			return
		}
	}
	if part, found := failedPart(x.Failure); found && onlyGivesUp(x.Failure) && x.ErrorsBefore == 0 {
		x.blame(part, x.Failure)
		return
	}
	if x.IDInUse != nil {
		x.blame(idInUse, x.IDInUse)
		return
	}
	inOrder := slices.Clone(x.Errors)
	slices.Reverse(inOrder[:len(upToFailure)])
	if !x.blameFirst(effectMessages, inOrder) && !x.blameFirst(causeMessages, x.Remarks) {
		x.blame(gaveUp, x.Failure)
	}
	x.Quote = shortenBinary(lists.Last(x.entry.Lines)) // its innermost exception may say more than the row
}

// parts name what has failed, by the logger or the outer line, where no row knows why.
var parts = []Message{
	{Says: "Disk error", pattern: saying(`LogDirFailureChannel|Disk error wh`), Cause: "An operation on the file system of a log directory has failed, so look at its volume and mount."},
	{Says: "Unable to start acceptor", pattern: saying(`Unable to start acceptor|waiting for (all of )?the SocketServer Acceptors`), Cause: "A listener could not be started, so look at its port, address and security settings."},
	{Says: "Error starting LogManager", pattern: saying(`Error starting LogManager`), Cause: "The logs of a log directory could not be loaded."},
	{Says: "KafkaConfig", pattern: saying(`KafkaConfig\$?\.(validateValues|fromProps|<init>)`), Cause: "The settings could not be read."},
	anyPart,
}

var anyPart = Message{Says: "Error starting", pattern: saying(`Error starting \w|Encountered fatal fault: \w`).unless(`fatal fault: caught exception`), Cause: "The part of the node that the message names has failed, and kafsck does not know why."}

// failedPart is unknownFailure, with the part that has failed if the entry shows that.
func failedPart(e *serverlog.Entry) (m Message, found bool) {
	m = unknownFailure
	part, found := rowFor(parts, e)
	if found {
		m.Says = part.Says
		m.Cause = part.Cause
	}
	return m, found
}

func onlyGivesUp(e *serverlog.Entry) bool {
	return len(e.Lines) == 1 && gaveUp.pattern.matches(e.Lines[0])
}

func (x *FailedStart) explainWithoutFailure() {
	entries := x.Errors
	if len(entries) == 0 {
		entries = x.Remarks
	}
	tables := [][]Message{causeMessages, generalMessages, runningMessages, effectMessages}
	if x.IsExcerpt {
		tables = append(tables, fetcherMessages)
	}
	for _, table := range tables {
		if x.blameFirst(table, entries) {
			return
		}
	}
	hasOther := slices.ContainsFunc(entries, func(e serverlog.Entry) bool {
		_, isRoutine := rowFor(routineMessages, &e)
		return !isRoutine
	})
	if !x.Up && !hasOther && x.blameFirst(routineMessages, entries) {
		return
	}
	if len(entries) == 1 {
		if m, ok := rowForPart(&entries[0]); ok {
			x.blame(m, &entries[0])
			return
		}
	}
	for i, e := range slices.Backward(entries) {
		isError := len(x.Errors) > 0 || len(e.Lines) > 1 || anyPart.pattern.matches(oneLine(&e, " "))
		if !isError || x.Up {
			continue
		}
		if part, found := failedPart(&e); found {
			x.blame(part, &entries[i])
			return
		}
		x.UnknownError = lists.Last(e.Lines)
		x.entry = &entries[i]
		return
	}
}

// blameFirst blames the first entry that has a row in the table, and reports whether there is one.
func (x *FailedStart) blameFirst(table []Message, entries []serverlog.Entry) bool {
	for e := range lists.Pointers(entries) {
		if m, ok := rowFor(table, e); ok {
			x.blame(m, e)
			return true
		}
	}
	return false
}

// storedID finds the id of meta.properties in a message that does not say which of its two ids that is.
var storedID = lazy.Regexp(`Invalid cluster\.id .*but read ([\w-]{22})`)

func (x *FailedStart) blame(m Message, e *serverlog.Entry) {
	x.Message = m
	x.Quote = shortenBinary(cmp.Or(m.quote(e.Lines), m.quote(e.Text), lists.Last(e.Lines)))
	x.entry = e
	if id := storedID().FindStringSubmatch(oneLine(e, " ")); id != nil {
		x.Message.Do += " The stored id is " + id[1] + "."
	}
}

// rowFor returns the first row that matches an entry. An editor wraps lines between words, and a terminal anywhere.
func rowFor(table []Message, e *serverlog.Entry) (Message, bool) {
	forms := slices.Compact([]string{strings.ToLower(oneLine(e, " ")), strings.ToLower(oneLine(e, ""))})
	for i := range forms {
		forms[i] = withNames(forms[i])
	}
	return lists.Find(table, func(m Message) bool { return slices.ContainsFunc(forms, m.pattern.matches) })
}

func oneLine(e *serverlog.Entry, separator string) string {
	return strings.Join(strings.Fields(strings.Join(e.Text, separator)), " ")
}

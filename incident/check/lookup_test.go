package check

import (
	"context"
	"strings"

	"kafsck/format/serverlog"
)

// LookupMessage finds the row for a pasted message, stack trace or log, or for a part of a typical wording.
func LookupMessage(text string) (Message, bool) {
	log, _ := serverlog.Read(context.Background(), "", strings.NewReader(text), serverlog.Options{Broker: -1}) // the lines before an error count
	x := LastStart(log)
	if x.Quote == "" || x.Message.Says == "" {
		return Message{}, false
	}
	return x.Message, true
}

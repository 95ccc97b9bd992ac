package replica

import (
	"context"

	"kafsck/replica/headers"
)

// Doubt reads the log again and applies the given leader epoch corrections, which the caller has derived from
// evidence outside this log. Each corrected batch gets the flaw SuspectEpoch. The corrections replace those of an
// earlier call.
func (l *Log) Doubt(ctx context.Context, doubts []headers.Doubt) error {
	l.doubts = doubts
	if l.collected != nil {
		return l.applyDoubts()
	}
	again := l.opt // the same options, so that the other files are checked again too
	again.Progress = nil
	if err := l.pass(ctx, again); err != nil {
		return err
	}
	if err := l.reportFutureTimestamps(again.NowMs); err != nil {
		return err
	}
	l.findLogStart()
	return nil
}

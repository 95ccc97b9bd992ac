package broker

import "testing"

func TestEffect(t *testing.T) {
	for a, want := range map[Action]Effect{
		{Action: ActTruncate, File: "0.log", Bytes: 1}:               ShortensLog,
		{Action: ActMarkDeleted, File: "0.log", Bytes: 1}:            ShortensLog,
		{Action: ActDelete, File: "0.log", Bytes: 1, Replaced: true}: ReplacesSegment,
		{Action: ActDelete, File: "0.log.deleted"}:                   DeletesSetAside,
		{Action: ActDelete, File: "0.log"}:                           KeepsRecords, // a segment that was split
		{Action: ActDelete, File: "0.log.cleaned", Bytes: 1}:         KeepsRecords,
		{Action: ActMarkDeleted, File: "0.index", Bytes: 1}:          KeepsRecords,
		{Action: ActRename, File: "0.log.swap", To: "0.log"}:         KeepsRecords,
	} {
		if got := a.Effect(); got != want {
			t.Errorf("%+v: effect %d, want %d", a, got, want)
		}
		if a.Shortens(true) != (want == ShortensLog) || a.Shortens(false) != (want == ShortensLog || want == ReplacesSegment) {
			t.Errorf("%+v: shortens a compacted log %t, another %t", a, a.Shortens(true), a.Shortens(false))
		}
	}
}

package request

import (
	"testing"

	"kafsck/cli/statement"
)

func TestRunningExcludesOtherStatementsAboutItsBroker(t *testing.T) {
	running := statement.Statement{Flag: statement.Running, Value: "2"}
	for other, wantRefusal := range map[statement.Statement]bool{
		{Flag: statement.Down, Value: "2"}:             true,
		{Flag: statement.Dead, Value: "2"}:             true,
		{Flag: statement.Stopped, Value: statement.On}: true,
		{Flag: statement.Down, Value: "1"}:             false,
		{Flag: statement.Running, Value: "1"}:          false,
		running:                                        false,
	} {
		var r Request
		r.Stated = statement.List{running, other}
		if err := r.RefuseConflicts(); (err != nil) != wantRefusal {
			t.Errorf("--running 2 with --%s %s: the error is %v", other.Flag, other.Value, err)
		}
	}
}

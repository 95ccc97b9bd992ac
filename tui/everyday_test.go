package tui

import (
	"bytes"
	"io"
	"strconv"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/tui/ui"
)

func TestCountsMoveAsInLess(t *testing.T) {
	onLog(t, "unclean-demo-0").goesTo("10j", "10", "3k", "7", "50%", "100", "100%", "199", "1%", "2", "500k", "0").text("101%").sees("at most 100%")

	// This log has the offsets 469 to 896, which is more than the rows in memory.
	s := opened(t, 80, 24, fixture.Unpack(t, "busy/healthy-frozen/broker-3/brief-0"))
	s.text("25%")
	if offset, _ := strconv.Atoi(selectedOffset(s)); offset < 560 || offset > 590 {
		t.Errorf("25%% is offset %d, want about 576", offset)
	}
	s.goesTo("g", "469", "300j", "769")

	s, _ = withList(t, 80, 20, sizes{1, 2, 4, 5})
	s.text("2j").sees("3/4").text("25%").sees("2/4")
}

func TestRecordsOfTheNextPartition(t *testing.T) {
	s := opened(t, 80, 24, fixture.Unpack(t, "busy/healthy-frozen"))
	s.keys("p").sees("log end", "size").keys("esc")
	s.text("/orders").keys("enter", "enter", "r").sees("orders-0 on broker 3", "partition 1 of 12 (} next)")
	s.keys("{").sees("no further partition").keys("}", "}").sees("orders-2 on broker 1", "partition 3 of 12", "offset 0 of orders-2")
	s.keys("{").sees("orders-1 on broker 5").keys("esc").sees("Topic orders")
}

func TestTransactionsFromTheFirstScreen(t *testing.T) {
	s := opened(t, 80, 24, fixture.Unpack(t, "transactions/stage2-clean"))
	s.keys("T").sees("1 partition has an open transaction", "›n tx-orders-0").keys("enter").sees("›n open")

	s = opened(t, 120, 24, fixture.Unpack(t, "timeouts/restarted"))
	s.text(":txns invoices-0").keys("enter").sees("timed out", "aborted")
	s.text(`:where transactionState == "aborted" && !control`).keys("enter").sees("15 records where")
}

func TestCompactionIsNoLoss(t *testing.T) {
	s := opened(t, 80, 24, fixture.Unpack(t, "compaction/stage1-clean"))
	s.text("/compact-tombs").keys("enter", "r", "K").sees("(removed by compaction)", "this record was removed by compaction")
	if view := s.view(); strings.Contains(view, "lacks") || strings.Contains(view, "not on the leader") {
		t.Errorf("older values look lost:\n%s", view)
	}
}

func TestAValueIsSavedAsItIsStored(t *testing.T) {
	s := opened(t, 80, 24, fixture.Unpack(t, "codecs/stage2-clean/broker-1/codec-zstd-0"))
	saved := map[string]*bytes.Buffer{}
	s.app.opt.Save = func(name string, write func(io.Writer) error) error {
		saved[name] = new(bytes.Buffer)
		return write(saved[name])
	}
	s.text("51G").keys("y", "v").sees("too large for the clipboard").keys("enter").sees("saved codec-zstd-0-offset-51.bin")
	if got := saved["codec-zstd-0-offset-51.bin"].Len(); got != 307_200 {
		t.Errorf("saved %d bytes, want the value's 307,200", got)
	}

	s.keys("j")
	first, _, _ := s.app.top().screen.(ui.ValueCopier).StoredValue()
	s.keys("m", "m", "y", "w", "enter").sees("saved values.bin")
	if got := saved["values.bin"].Bytes(); !bytes.HasPrefix(got, append(first, '\n')) || bytes.Count(got, []byte("\n")) != 2 {
		t.Errorf("two marked values are saved as %q, want two lines that begin with %q", got, first)
	}
}

func TestNoCopyIsClaimedInAMultiplexer(t *testing.T) {
	for _, c := range []struct{ variable, term, want string }{
		{"TMUX", "xterm", "set-clipboard on"},
		{"", "tmux-256color", "set-clipboard on"},
		{"STY", "screen", "GNU screen does not"},
		{"", "screen-256color", "tmux or screen"},
	} {
		s := onLog(t, "unclean-demo-0")
		s.app.multiplexer = multiplexerOf(func(name string) string { return map[string]string{c.variable: "set"}[name] }, c.term)
		s.keys("y", "v").sees("may have dropped it", "y w", c.want)
	}
	if m := multiplexerOf(func(string) string { return "" }, "xterm-256color"); m != nil {
		t.Errorf("a plain terminal counts as %s", m.name)
	}
}

func TestAMatchIsShownWithoutItsEscapes(t *testing.T) {
	s := opened(t, 120, 24, fixture.Unpack(t, "once-compacted/single/broker-1/customers-0"))
	s.text("/Zürich").keys("enter").sees(`"city": "Zürich"}`)
}

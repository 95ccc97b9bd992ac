package diagnosis

import (
	"strings"
	"testing"

	"kafsck/epoch"
)

func TestASmallLossIsVisibleInALongLog(t *testing.T) {
	const fork = 9_000_000
	bars := []bar{
		{label: "1", to: fork + 100, ranges: epoch.Lineage{{Epoch: 0, To: fork + 100}}},
		{label: "2", to: 2 * fork, ranges: epoch.Lineage{{Epoch: 0, To: fork}, {Epoch: 3, From: fork, To: 2 * fork}}},
	}
	if zoom(bars, offsetRange{fork / 2, fork}) {
		t.Error("a loss that is large enough to see was magnified")
	}
	if !zoom(bars, offsetRange{fork, fork + 100}) {
		t.Error("a small loss was not magnified")
	}
	const want = `
   8999900   9000000       9000200
1  <0------------------|
2  <0--------|3------------------>`
	if got := "\n" + strings.Join(chartLines(bars, 34, true, ""), "\n"); got != want {
		t.Errorf("got%s\nwant%s", got, want)
	}
}

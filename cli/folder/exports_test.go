package folder

import (
	"os"
	"strings"
	"testing"
	"time"

	"kafsck/verdict/runbook"
)

// exportText is a complete export whose middle lies outside its fingerprint.
var exportText = `{"type":"kafsck","command":"export"}` + strings.Repeat("\n", 4*endBytes) +
	`{"type":"confirmation"}` + "\n" + `{"type":"summary"}` + "\n"

func (d *desk) exports() (files []string) {
	r := d.enter()
	p, err := ReadProgress(new(runbook.Progress), r.command.App, d.open(r), r, nil, nil)
	d.must(err)
	for _, x := range p.Exports {
		files = append(files, x.File)
	}
	return files
}

func TestAnExportIsParsedAgainOnlyIfItHasChanged(t *testing.T) {
	const name = "f/lost.jsonl"
	d := fromBundles(t, elected)
	d.must(os.WriteFile(name, []byte(exportText), 0o600))
	d.wantText(d.exports(), name)
	written := filesBelow(name)[name].ModTime()

	middle := len(exportText) / 2
	d.must(os.WriteFile(name, []byte(exportText[:middle]+"{"+exportText[middle+1:]), 0o600))
	d.must(os.Chtimes(name, written, written))
	d.wantText(d.exports(), name) // a parser would fail
	d.must(os.Chtimes(name, written, written.Add(time.Second)))
	d.wantText(d.exports(), "[]")
	d.wantText(&d.notes, "does not count as saved")
}

func TestExportsAreKnownByTheirContent(t *testing.T) {
	d := fromBundles(t, elected)
	for name, content := range map[string]string{
		"lost.jsonl":    exportText[:endBytes],
		"orders.jsonl":  exportText,
		"topic.jsonl":   strings.Replace(exportText, "confirmation", "exported", 1),
		"lost.jsonl.gz": "\x1f\x8b",
		"report.md":     "",
	} {
		d.must(os.WriteFile("f/"+name, []byte(content), 0o600))
	}
	d.wantText(d.exports(), "[f/orders.jsonl]")
	d.wantText(&d.notes, "not read: f/lost.jsonl, f/topic.jsonl and f/lost.jsonl.gz.")
}

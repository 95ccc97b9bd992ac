package logdir

import (
	"bytes"
	"fmt"
	"io"

	"kafsck/format/textfile"
	"kafsck/internal/lazy"
	"kafsck/internal/lists"
)

var (
	// dumpLine matches a line that kafka-dump-log prints about a file, a batch or a record.
	dumpLine = lazy.Regexp(`(?m)^\s*(Dumping .*\d{20}\.\w+|(Log s|S)tarting offset: \d|baseOffset: \d+\s+lastOffset: \d|(\| )?offset: \d+ (position|CreateTime|LogAppendTime|isValid): )`)
	// textStart matches the beginning of a server log, and of the output of kafka-dump-log.
	textStart = lazy.Regexp(`^(\[?\d{4}-\d\d-\d\d[ T]\d\d:|Dumping )`)
	// dumpedSegment matches the path of the file that was dumped, without its extension.
	dumpedSegment = lazy.Regexp(`(?m)^\s*Dumping\s+(.{0,500}\d{20})\.`)
)

// dumpTextError names the files to ask for, if f is the output of kafka-dump-log. For that or a server log in a form
// which kafsck does not read, it names the forms that work. Otherwise it returns nil.
func dumpTextError(f *File) error {
	const sniffedBytes = 8 << 10
	if !f.Mode.IsRegular() {
		return nil
	}
	file, err := f.fsys.Open(f.name)
	if err != nil {
		return nil // whoever needs the file reports that
	}
	defer file.Close()
	text, err := textfile.NewUncheckedReader(io.NewSectionReader(file, 0, f.Size))
	if err != nil {
		return nil
	}
	head, _ := io.ReadAll(io.LimitReader(text, sniffedBytes))
	if err := textfile.Check(head); err != nil && textStart().Match(bytes.ReplaceAll(head, []byte{0}, nil)) {
		return err
	}
	if bytes.IndexByte(head, 0) >= 0 || !dumpLine().Match(head) { // the records of a segment can have such lines too
		return nil
	}
	example := ""
	if m := dumpedSegment().FindSubmatch(head); m != nil {
		example = fmt.Sprintf(", such as %q,", string(m[1])+".log")
	}
	return fmt.Errorf("this is the text output of kafka-dump-log, and kafsck needs the files themselves. "+
		"Ask for the partition's .log files%s and its leader-epoch-checkpoint from each broker, or for bundles from kafsck collect", example)
}

// reportDumpTexts explains a folder that has the output of kafka-dump-log in place of any log.
func (d *discovery) reportDumpTexts() {
	const mostFiles = 64
	if !d.recovers() || len(d.dirs)+len(d.ZooKeeper) > 0 {
		return
	}
	for _, f := range lists.Head(d.Unknown, mostFiles) {
		if err := dumpTextError(f); err != nil {
			d.fail(f.Path, err)
			return
		}
	}
}

package logdir

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"kafsck/format/checkpoint"
	"kafsck/format/zookeeper"
	"kafsck/internal/lazy"
	"kafsck/internal/lists"
	"kafsck/segment"
)

// namedFile is a segment or a leader-epoch-checkpoint that is itself a PATH.
type namedFile struct {
	*File
	in     *input
	parent *folder
}

// fileInputs loads the PATHs that are files. The files of one folder may belong to several logs.
func (d *discovery) fileInputs(inputs []*input) {
	var byFolder lists.Groups[string, namedFile]
	for _, in := range inputs {
		if f, ok := d.fileInput(in); ok {
			byFolder.Add(f.parent.in.host, f)
		}
	}
	for dir, files := range byFolder.All {
		if dir == "" {
			d.addLogs(files, nil, false) // pipes
			continue
		}
		info, err := d.Opener.Stat(dir)
		if err != nil {
			d.fail(dir, err)
			continue
		}
		v, isSeen := d.seen(info)
		if !isSeen || v.part == nil {
			d.addLogs(files, info, true)
			continue
		}
		isOwnLog := func(f namedFile) bool { return d.CompareLeftovers && !d.hasLogDirs && SuffixOf(f.Name) == Deleted }
		d.addLogs(lists.Filter(files, isOwnLog), info, false)
		for _, f := range lists.Without(files, isOwnLog) {
			d.reportRepeated(v.part, f.File)
		}
	}
}

// addLogs sorts the files of one folder into logs. isNameFree is set if one log may take the name of that folder.
func (d *discovery) addLogs(files []namedFile, folderInfo fs.FileInfo, isNameFree bool) {
	logs := joinContinuing(groupBySeries(files))
	for _, log := range logs {
		d.addLog(log, folderInfo, isNameFree && len(logs) == 1)
	}
}

// placeOf returns the folder of a file PATH, and its entry there.
func (d *discovery) placeOf(in *input) (*folder, *entry, error) {
	if in.isPipe() {
		in.prefix = in.given
		return &folder{in: in, name: "."}, &entry{name: in.info.Name(), info: in.info}, nil
	}
	dir := filepath.Dir(in.host)
	fsys, err := d.tree(dir)
	parent := &folder{in: &input{given: in.given, host: dir, name: path.Dir(in.name), fsys: fsys}, name: "."}
	return parent, &entry{name: filepath.Base(in.host), info: in.info}, err
}

// fileInput recognises a single file. It lists it as unknown unless it is a part of a log.
func (d *discovery) fileInput(in *input) (f namedFile, isOfLog bool) {
	parent, e, err := d.placeOf(in)
	if err == nil && d.recovers() {
		err = dumpTextError(d.newFile(parent, e, otherFile("")))
	}
	given := in.given
	if err != nil {
		d.fail(given, err)
		return f, false
	}
	d.looked = true
	base := e.name
	if d.recovers() {
		d.recoverSingle(parent, e)
	}
	if e.err != nil {
		d.fail(given, e.err)
		return f, false
	}
	if d.BareCheckpoints && !KnownName(e.ownName()) && isCheckpoint(d.newFile(parent, e, otherFile(""))) {
		e.standsFor = KindEpochs.String()
	}
	fn := parseFileName(e.ownName())
	if fn.kind == KindOther {
		if known := parseLogDirFile(e.ownName()); known.kind != KindOther {
			fn = known
		}
	}
	isOfLog = (fn.kind == KindLog && fn.suffix == NoSuffix) || (fn.kind == KindEpochs && d.BareCheckpoints)
	switch {
	case isOfLog:
	case fn.kind == KindEpochs:
		fn.why = "only kafsck epochs and kafsck dump take this file alone; give its directory"
	case fn.kind != KindOther:
		fn.why = "this file cannot be checked alone; give its directory"
	case fn.why == "":
		fn.why = "a single file that is not a .log"
	}
	file := d.newFile(parent, e, fn)
	file.Path = cmp.Or(in.prefix, base)
	if in.isPipe() {
		file.ModTime = time.Time{}
	}
	if isOfLog {
		return namedFile{file, in, parent}, true
	}
	d.Unknown = append(d.Unknown, file)
	why := "not a directory, an archive or a segment; a broker's text log needs --server-log, and kafsck dump shows Kafka's other files"
	if kind, _ := zookeeper.ParseName(base); kind != zookeeper.OtherFile && parent.startsLikeZooKeeper(e) {
		why = "a single file of ZooKeeper; give its version-2 directory instead"
	} else if fn.kind != KindOther {
		why = fn.why + ", " + filepath.Dir(given)
	}
	d.emptyPaths = append(d.emptyPaths, PathError{given, errors.New(why)})
	return f, false
}

// isCheckpoint recognises a renamed leader-epoch-checkpoint. Its name or its first entry shows a malformed one.
func isCheckpoint(f *File) bool {
	if strings.Contains(f.Name, KindEpochs.String()) {
		return true
	}
	text, err := f.ReadAll(maxEpochsFile)
	if err != nil || len(text) == 0 {
		return false
	}
	return firstEpochEntry().Match(text) || checkpoint.ParseEpochs(text).Malformed == nil
}

var firstEpochEntry = lazy.Regexp(`^0\s+\d+\s+\d+ \d+\s`)

// kafkasPart matches the part of a file name that Kafka has given.
var kafkasPart = lazy.Regexp(`\d{20}(\.log)?|leader-epoch-checkpoint`)

// series returns what a person has added to Kafka's name of a file. It is the same for all files of one copy.
func (f namedFile) series() string {
	if _, ok := uncompressedName(f.Name); ok {
		return ""
	}
	return kafkasPart().ReplaceAllString(f.Name, "")
}

// groupBySeries groups the files that were renamed alike. Each group is sorted by offset, with its checkpoint first.
func groupBySeries(files []namedFile) (logs [][]namedFile) {
	lists.SortStableBy(files, func(f namedFile) int64 { return f.BaseOffset })
	for _, f := range files {
		at := slices.IndexFunc(logs, func(log []namedFile) bool {
			return log[0].series() == f.series() && lists.Last(log).BaseOffset != f.BaseOffset
		})
		if at < 0 {
			logs = append(logs, []namedFile{f})
		} else {
			logs[at] = append(logs[at], f)
		}
	}
	return logs
}

// joinContinuing joins the logs that continue each other. Where two copies have rolled at the same offset, a log
// continues the one with the most similar name.
func joinContinuing(logs [][]namedFile) [][]namedFile {
	type link struct{ before, after, likeness int }
	var links []link
	for i, log := range logs {
		last := lists.Last(log)
		end := sync.OnceValue(last.endOffset)
		for k, other := range logs {
			if first := other[0]; first.BaseOffset > last.BaseOffset && first.BaseOffset == end() {
				links = append(links, link{i, k, likeness(last.Name, first.Name)})
			}
		}
	}
	lists.SortStableBy(links, func(l link) int { return -l.likeness })
	next := map[int]int{}
	continues := map[int]bool{}
	for _, l := range links {
		if _, taken := next[l.before]; !taken && !continues[l.after] {
			next[l.before] = l.after
			continues[l.after] = true
		}
	}
	var joined [][]namedFile
	for i, log := range logs {
		if continues[i] {
			continue
		}
		for k, ok := next[i]; ok; k, ok = next[k] {
			log = append(log, logs[k]...)
		}
		joined = append(joined, log)
	}
	return joined
}

// likeness counts the bytes with which two names begin and end alike.
func likeness(a, b string) int {
	var front, back int
	shorter := min(len(a), len(b))
	for front < shorter && a[front] == b[front] {
		front++
	}
	for back < shorter && a[len(a)-1-back] == b[len(b)-1-back] {
		back++
	}
	return front + back
}

// endOffset returns the offset after the last batch of a segment, or -1. A failed read is reported when the log is read.
func (f namedFile) endOffset() int64 {
	file, err := f.Open()
	if err != nil {
		return -1
	}
	defer file.Close()
	end := int64(-1)
	for frame, err := range segment.Walk(file, f.Size, segment.ScanOptions{}) {
		switch {
		case err != nil:
			return -1
		case frame.Kind == segment.Batch:
			end = frame.Batch.NextOffset()
		case frame.Kind == segment.Legacy:
			end = frame.Legacy.Offset + 1
		}
	}
	return end
}

// addLog makes a partition of some files of one folder. isOnly is set if no other log was named in that folder.
func (d *discovery) addLog(files []namedFile, folderInfo fs.FileInfo, isOnly bool) {
	first := files[0]
	folderName := lastParts(first.parent.in.name, 1)
	shown := folderName
	if i := strings.LastIndexByte(first.Path, '/'); i >= 0 {
		shown = first.Path[:i] // the prefix was lengthened to be unique
	}
	fd := d.alone(first.parent.in, ".", folderInfo)
	fd.paths = []string{first.in.name, filepath.ToSlash(first.in.host)}
	fd.typed = first.in.label
	dn, err := ParseDirName(folderName)
	isRenamed := first.series() != ""
	if isRenamed && (err != nil || !isOnly) {
		shown = first.Path
		dn = namelessLog(shown)
	} else if err != nil {
		dn = namelessLog(shown)
	}
	if dir := path.Dir(fd.typed); !isRenamed && dir != "." {
		fd.typed = dir
	}
	p := &Partition{
		Topic: dn.Topic, Partition: dn.Partition, State: dn.State, TopicCut: dn.TopicCut,
		Dir: shown, HostPath: first.parent.in.host, Root: ".", NamedFiles: true,
	}
	if around := filepath.Join(filepath.Dir(first.in.label), ".."); err == nil && IsLogDir(os.DirFS(around)) {
		p.NamedIn = around
	}
	for _, f := range files {
		p.files = append(p.files, f.File)
		p.files = append(p.files, d.indexesOf(f)...)
	}
	sortByName(p.files)
	d.arrange(p, first.parent)
	d.addPartition(fd.LogDir, p)
}

// indexesOf returns the indexes beside a segment, if they are asked for. The segment can be read without them, so a failure
// only leaves them out.
func (d *discovery) indexesOf(f namedFile) (indexes []*File) {
	stem, isSegment := strings.CutSuffix(f.Name, ".log")
	if !d.SegmentIndexes || !isSegment || !KnownName(f.Name) {
		return nil
	}
	for _, name := range []string{stem + ".index", stem + ".timeindex"} {
		info, err := f.parent.in.fsys.Lstat(name)
		if err != nil || !info.Mode().IsRegular() {
			return nil
		}
		index := d.newFile(f.parent, &entry{name: name, info: info}, parseFileName(name))
		file, err := index.Open()
		if err != nil {
			return nil
		}
		file.Close()
		indexes = append(indexes, index)
	}
	return indexes
}

// reportRepeated reports a file PATH whose partition directory is among the inputs too.
func (d *discovery) reportRepeated(p *Partition, file *File) {
	if f, ok := lists.Find(p.files, func(f *File) bool { return f.Name == file.Name && f.Why == "" }); ok {
		d.note(NoteDuplicate, []string{f.Path, file.Path}, "%q and %q are the same file; it was read once", f.Path, file.Path)
		return
	}
	d.fail(file.Path, fmt.Errorf("cannot belong to the same log as the other files in %q; to compare it with a segment, name only those two files", p.Dir))
}

package dumpcompat

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"kafsck/broker"
	"kafsck/cli/console"
	"kafsck/format/internaltopic"
	"kafsck/internal/exit"
	"kafsck/internal/rofs"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/dumptext"
	"kafsck/segment"
)

// Options are the options of kafka-dump-log, under its names.
type Options struct {
	Files                           []string
	Deep, Print, SkipMetadata       bool
	VerifyOnly, SanityOnly          bool
	MaxMessageSize, MaxBytes        int32
	Offsets, Transactions, Metadata bool
	Remote, Share                   bool
	KeyDecoder, ValueDecoder        string
	DecoderGiven                    bool // naming a class turns on keys and values, even the default class
	// Release is the Kafka release whose kafka-dump-log is imitated.
	Release broker.Version
}

// DefaultRelease is the Kafka release whose kafka-dump-log is imitated by default. It does not
// follow broker.Latest, because scripts that parse the output must keep working.
var DefaultRelease = broker.Version{Major: 4, Minor: 3}

const DecoderPackage = "org.apache.kafka.tools.api."

// oldDecoderPackage had the same classes before Kafka 4.0.
const oldDecoderPackage = "kafka.serializer."

// printerOptions validates the flags and converts them for report.Kafka.
func (k *Options) printerOptions() (dumptext.KafkaOptions, error) {
	opt := dumptext.KafkaOptions{SkipMetadata: k.SkipMetadata}
	for _, c := range []struct {
		class, flag string
		to          *dumptext.KafkaDecoder
	}{{k.KeyDecoder, "key-decoder-class", &opt.Parser.Key}, {k.ValueDecoder, "value-decoder-class", &opt.Parser.Value}} {
		name, isKafkas := strings.CutPrefix(c.class, DecoderPackage)
		if !isKafkas {
			name, isKafkas = strings.CutPrefix(c.class, oldDecoderPackage)
		}
		d := dumptext.KafkaDecoder(name)
		if !slices.Contains(dumptext.KafkaDecoders, d) || !isKafkas {
			return opt, exit.Usagef("--%s %s: kafsck does not have this class", c.flag, c.class).Hint("it has %s", DecoderPackage+words.Join(dumptext.KafkaDecoders, ", "+DecoderPackage))
		}
		*c.to = d
	}
	if k.Release.Before(DefaultRelease.Major, DefaultRelease.Minor) {
		return opt, exit.Usagef("--kafka %s: --format kafka matches the kafka-dump-log of 4.3 and later", k.Release).Hint("leave it out; files of older releases are read all the same")
	}
	opt.Parser.StatusNames = !k.Release.Before(4, 4)
	if k.MaxBytes < 0 || k.MaxMessageSize < 0 {
		return opt, exit.Usagef("--max-bytes and --max-message-size cannot be below 0")
	}
	switch p := &opt.Parser; { // the first flag that is set wins, in the same order as in Kafka
	case k.Offsets:
		p.Topic = internaltopic.ConsumerOffsets
	case k.Transactions:
		p.Topic = internaltopic.TransactionState
	case k.Metadata:
		p.Metadata = true
	case k.Remote:
		p.Topic = internaltopic.RemoteLogMetadata
	case k.Share:
		p.Topic = internaltopic.ShareGroupState
	}
	opt.Contents = k.Print || opt.Parser.Topic != 0 || opt.Parser.Metadata || k.DecoderGiven
	return opt, nil
}

// dumper holds the state of one run.
type dumper struct {
	a *console.App
	k *Options
	*dumptext.Kafka
	deep bool
	path string // the file that is being printed, as the user named it
	name string // the last element of path

	mismatches, nonConsecutive reportSet
	timeMismatches, timeOrder  reportSet
	notFound                   reportSet
}

// Run prints the files that args and k.Files name.
func Run(ctx context.Context, a *console.App, args []string, k *Options) error {
	opt, err := k.printerOptions()
	if err != nil {
		return err
	}
	names := slices.Clone(args)
	for _, list := range k.Files {
		names = append(names, javaSplit(list)...)
	}
	if len(names) == 0 {
		return exit.Usagef("kafsck dump --format kafka needs a FILE, or --files FILE,FILE")
	}
	w := a.Output()
	var terminal *visible.Writer
	if !a.Quiet && console.IsTerminal(a.RawOut) {
		terminal = &visible.Writer{Out: w}
		w = terminal
	}
	d := &dumper{a: a, k: k, Kafka: dumptext.NewKafka(w, opt), deep: k.Deep || opt.Contents}
	if opt.Contents && (opt.Parser.Key == dumptext.DefaultDecoder || opt.Parser.Value == dumptext.DefaultDecoder) {
		d.warn("DefaultDecoder: kafka-dump-log prints where the bytes lie in its memory, kafsck prints them in base64")
	}
	for _, name := range names {
		if d.stopped(ctx) {
			break
		}
		d.file(ctx, javaPath(name))
	}
	if ctx.Err() != nil {
		return exit.ErrInterrupted
	}
	if !d.stopped(ctx) {
		d.reports()
	}
	err = d.Flush()
	if terminal != nil {
		if err == nil {
			err = terminal.Flush()
		}
		if terminal.Escaped {
			d.warn(`control characters are shown as \x1b and the like on a terminal; a pipe or a file gets them as kafka-dump-log writes them`)
		}
	}
	if errors.Is(err, syscall.EPIPE) {
		return nil
	}
	return err
}

func (d *dumper) stopped(ctx context.Context) bool { return ctx.Err() != nil || d.Err() != nil }

// javaSplit is String.split(","): empty strings at the end are dropped.
func javaSplit(list string) []string {
	parts := strings.Split(list, ",")
	for len(parts) > 1 && parts[len(parts)-1] == "" {
		parts = parts[:len(parts)-1]
	}
	return parts
}

// javaPath is the path that java.io.File keeps: no repeated slashes, none at the end.
func javaPath(p string) string {
	for strings.Contains(p, "//") {
		p = strings.ReplaceAll(p, "//", "/")
	}
	if len(p) > 1 {
		p = strings.TrimSuffix(p, "/")
	}
	return p
}

// absolute imitates Java's File.getAbsolutePath: it puts the working directory before a relative
// path, and does not clean the result.
func absolute(p string) string {
	if filepath.IsAbs(p) {
		return p
	}
	dir, err := filepath.Abs(".")
	if err != nil {
		return p
	}
	return strings.TrimSuffix(dir, "/") + "/" + p
}

// file prints one file. Its extension decides how it is read.
func (d *dumper) file(ctx context.Context, path string) {
	d.Line("Dumping ", path)
	d.path = path
	d.name = path[strings.LastIndexByte(path, '/')+1:]
	switch filepath.Ext(d.name) {
	case ".log", ".checkpoint":
		d.log(ctx)
	case ".index":
		d.index(ctx)
	case ".timeindex":
		d.timeIndex(ctx)
	case ".snapshot":
		d.snapshot()
	case ".txnindex":
		d.txnIndex()
	default:
		d.stderr("Ignoring unknown file " + path)
	}
}

// stderr writes a line of kafka-dump-log to standard error, after all output so far.
func (d *dumper) stderr(line string) {
	d.flush()
	fmt.Fprintln(d.a.Stderr, line)
}

func (d *dumper) warn(format string, args ...any) {
	d.flush()
	d.a.Complain(format, args...)
}

func (d *dumper) flush() {
	d.Flush()
	if w, ok := d.a.Stdout.(interface{ Flush() error }); ok {
		w.Flush()
	}
}

// reportException notes where kafka-dump-log would have stopped with an exception.
func (d *dumper) reportException(format string, args ...any) {
	d.CutLine()
	d.reportIncomplete("kafka-dump-log ends here with an exception, kafsck goes on: "+format, args...)
}

// reportUnread reports a file that could not be read.
func (d *dumper) reportUnread(err error) {
	d.CutLine()
	d.reportIncomplete("%s", segment.PlainCause(err))
}

// reportIncomplete says why a part of the current file is not printed.
func (d *dumper) reportIncomplete(format string, args ...any) {
	d.warnOfFile(format, args...)
	d.a.Fail(exit.Incomplete)
}

// warnOfFile is warn for a message about the current file.
func (d *dumper) warnOfFile(format string, args ...any) {
	d.warn("%s: %s", d.path, fmt.Sprintf(format, args...))
}

// open opens a file that the user named and returns its current size.
func (d *dumper) open(path string) (f rofs.File, size int64, err error) {
	dir, err := d.a.Opener.Dir(filepath.Dir(path))
	if err != nil {
		return nil, 0, err
	}
	defer rofs.Close(dir)
	if f, err = dir.Open(filepath.Base(path)); err != nil {
		return nil, 0, err
	}
	info, err := f.Stat()
	if err != nil {
		f.Close()
		return nil, 0, err
	}
	return f, info.Size(), nil
}

// baseOffset is the number before the first dot of a file's name, as Kafka reads it.
func baseOffset(name string) (int64, error) {
	first, _, _ := strings.Cut(name, ".")
	n, err := strconv.ParseInt(first, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("the name does not begin with an offset: %q", first)
	}
	return n, nil
}

func number[N int8 | int16 | int32 | int64](n N) string { return strconv.FormatInt(int64(n), 10) }

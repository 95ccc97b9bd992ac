package exportrun

import (
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"

	"kafsck/cli/dump"
	"kafsck/cli/input"
	"kafsck/incident/commitment"
	"kafsck/internal/exit"
	"kafsck/internal/parse"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/records/export"
)

// batchSizeFlag is --max-batch-size, in bytes; 0 is the default.
type batchSizeFlag int32

func (f *batchSizeFlag) String() string { return strconv.Itoa(int(*f)) }
func (f *batchSizeFlag) Type() string   { return "SIZE" }

func (f *batchSizeFlag) Set(s string) error {
	n, err := parse.Size(s)
	if err != nil || n < 1 || n > math.MaxInt32 {
		return errors.New("want a size below 2GiB, such as 256MiB")
	}
	*f = batchSizeFlag(n)
	return nil
}

// Options are the flags of kafsck export.
type Options struct {
	dump.Selectors
	MaxBatch   batchSizeFlag
	Input      input.Options
	Out        string
	Format     Format
	From       string
	FromSet    bool
	Missing    bool // implies Lost
	Stray      bool
	Deleted    bool
	BelowStart bool
	TopicIDs   topicIDs
	Against    string
	Grades     gradeFlag
	Redact     bool
	Values
	Schemas input.FileList
	// SegmentsOf are the real paths of the partition directories that stand for all their segments as PATHs.
	SegmentsOf []string
	// Picked, if set, limits the export to the records that were chosen in the browser.
	Picked Picks
	// Only, if set, gets the lost records in place of the output, each at least once.
	Only func(*export.Record)
	// Limits, if set, gets the lines that say why Only may not have got every lost record.
	Limits func(lines []string)
}

// NamesSegmentsOf reports whether the segments of a directory were named, and not the directory itself.
func (o *Options) NamesSegmentsOf(dir *logdir.Partition) bool {
	return slices.Contains(o.SegmentsOf, dir.HostPath)
}

// Values is --value-format.
type Values struct {
	Decode bool // add what the schemas decode
	Text   bool // add keys and values as text
}

func (f *Values) Type() string { return "format" }

func (f *Values) String() string {
	switch {
	case f.Decode:
		return "schema"
	case f.Text:
		return "text"
	}
	return "base64"
}

func (f *Values) Set(s string) error {
	word := parse.Word(s)
	*f = Values{Decode: word == "schema", Text: word == "text"}
	if word != f.String() {
		return errors.New(`want "base64", "text" or "schema"; to leave values out, use --redact`)
	}
	return nil
}

// Format is --format.
type Format string

const (
	FormatJSONL   Format = "jsonl"
	formatParquet Format = "parquet"
	FormatCSV     Format = "csv"
)

func (f *Format) String() string { return string(*f) }

func (f *Format) Type() string { return "format" }

func (f *Format) Set(s string) error {
	if x := Format(parse.Word(s)); x == FormatJSONL || x == formatParquet || x == FormatCSV {
		*f = x
		return nil
	}
	return errors.New("want jsonl, parquet or csv")
}

// gradeFlag is --grade: grades of losses, separated by commas.
type gradeFlag []commitment.Grade

func (f *gradeFlag) Type() string { return "grades" }

func (f *gradeFlag) String() string { return words.Join(*f, ",") }

func (f *gradeFlag) Set(s string) error {
	for _, word := range parse.List(s) {
		g := commitment.Grade(parse.Word(word))
		if !slices.Contains([]commitment.Grade{commitment.Yes, commitment.Unknown, commitment.No, gradeUnproved}, g) {
			return errors.New("want one or more of \"yes\", \"unknown\" and \"no\", such as yes,unknown; or \"unproved\"")
		}
		*f = append(*f, g)
	}
	return nil
}

// Check refuses contradictory flags and chooses the default format.
func (o *Options) Check() error {
	if o.Out == "-" { // as in collect and in most other programs
		o.Out = ""
	}
	o.Lost = o.Lost || o.Missing
	switch {
	case o.Redact && (o.Decode || o.Text):
		return exit.Usagef("--redact and --value-format %s cannot be combined", &o.Values)
	case !o.Lost && o.Against != "":
		return exit.Usagef("--against needs --lost")
	case !o.Lost && len(o.Grades) > 0:
		return exit.Usagef("--grade needs --lost")
	case o.IsUnproved() && len(o.Grades) > 1:
		return exit.Usagef("--grade unproved takes no other grade, because those records are not for a restore").Hint("export them to a file of their own")
	case o.FromSet && o.From == "":
		return exit.Usagef("--from needs a broker id or folder")
	case o.FromSet && len(o.Brokers) > 0:
		return exit.Usagef("--from and --broker ID both choose the replica; give one of them")
	case o.Lost && o.Stray:
		return exit.Usagef("--stray cannot be used with --lost")
	case o.Lost && o.Deleted:
		return exit.Usagef("--deleted cannot be used with --lost")
	case o.Lost && o.BelowStart:
		return exit.Usagef("--below-log-start cannot be used with --lost")
	case o.Committed && o.BelowStart:
		return exit.Usagef("--below-log-start cannot be used with --committed, because no consumer gets those records").Hint("kafsck-restore leaves out aborted records by itself")
	case o.Lost && o.FromSet:
		return exit.Usagef("--from cannot be used with --lost, which takes each record from a copy that has it")
	}
	if o.Format == "" {
		o.Format = FormatJSONL
		if strings.HasSuffix(o.Out, ".parquet") {
			o.Format = formatParquet
		} else if strings.HasSuffix(strings.ToLower(o.Out), ".csv") {
			o.Format = FormatCSV
		}
	}
	if o.Format == formatParquet && o.Text {
		return exit.Usagef("--value-format text cannot be used with Parquet, which has keys and values as bytes")
	}
	if o.Format == formatParquet && o.Out == "" {
		return exit.Usagef("Parquet cannot be written to standard output").Hint("give --out FILE")
	}
	return nil
}

package inspect

import (
	"fmt"
	"path"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/words"
	"kafsck/replica"
)

// lostLogStart reports a cut, incomplete, empty or missing log-start-offset-checkpoint if it costs a replica its log start.
// Kafka accepts such a file, and a malformed one has a finding of its own.
func lostLogStart(inc *model.Inputs, c *model.Copy, s check.Subject) []finding.Finding {
	x := s.Extent
	dir := c.Log.Partition.LogDir
	isMalformed := dir.LogStarts != nil && dir.LogStarts.Malformed != nil
	losesStart := x.IsLineLost && x.Latest.IsPossible() && (!x.HasRemotePart() || x.LeftLine > 0)
	isJudged := c.State == replica.Live && !inc.Options.FilesOnly
	if !losesStart || isMalformed || !isJudged {
		return nil
	}
	at := s.At(path.Join(dir.Path, "log-start-offset-checkpoint"))
	fault := "has no line for this log"
	switch file := dir.LogStarts; {
	case x.LeftLine > 0:
		fault = "has no line for this log, which was moved here from another disk"
	case file == nil:
		fault = "is missing"
	case file.File.Size == 0:
		fault = "is empty"
	case file.EndsInDigit:
		fault = "is cut off"
	case x.Line.IsPossible():
		fault = "has too low an offset for this log"
	}
	if dir.LogStarts != nil {
		at.File = dir.LogStarts.File.Path
	}
	at.From = x.Loaded
	at.To = x.Latest.Offset
	f := finding.Finding{Code: finding.LogStartFileMalformed, Severity: finding.Warning, Count: 1, At: at, Next: check.Next(finding.LogStartFileMalformed)}
	f.Summary = fmt.Sprintf("log-start-offset-checkpoint %s, so a start serves %s, which %s deleted", fault,
		words.Offsets(at.From, at.To), words.If(x.Latest.IsProved(), "had been", "may have been"))
	f.Kafka = "Accepts that silently, and starts the log too early."
	f.AddClaim("the log starts at offset %d: %s", at.To, x.Latest.Why)
	return []finding.Finding{f}
}

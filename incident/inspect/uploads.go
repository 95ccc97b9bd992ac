package inspect

import (
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/past"
	"kafsck/internal/lists"
	"kafsck/internal/words"
)

// reportLostBeforeUpload corrects the finding on indexes below the first segment, which retention normally explains.
func reportLostBeforeUpload(p *model.Partition, c *model.Copy, list []finding.Finding) {
	for f := range lists.Pointers(list) {
		if f.Code != finding.IndexOrphan || f.Severity == finding.Loss {
			continue
		}
		lost, isLost := past.LostBeforeUpload(p, c)
		if !isLost {
			continue
		}
		f.Severity = finding.Loss
		f.At.From = lost.From
		f.At.To = lost.To
		f.Summary = "the first local segment has index files but no .log, and no listed remote segment has " + words.Offsets(lost.From, lost.To)
		f.Kafka = "Answers a fetch of these offsets with OFFSET_OUT_OF_RANGE, so consumers stop, start again or skip to the end."
		f.Next = "kafsck repair plan restores the records from a replica that has them, or else lets consumers skip these offsets."
	}
}

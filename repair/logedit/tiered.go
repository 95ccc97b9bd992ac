package logedit

import (
	"fmt"
	"slices"

	"kafsck/format/internaltopic"
	"kafsck/incident/past"
	"kafsck/internal/spans"
	"kafsck/internal/words"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
)

// localStart returns the offset at which the local segments should begin.
func (s *editor) localStart() int64 {
	if lost, isLost := past.LostBeforeUpload(s.Partition, s.Copy); isLost {
		return lost.From
	}
	if s.RestoresOldest {
		return s.oldestRemoved()
	}
	return s.log.Segments[0].BaseOffset
}

// joinRemotePart adds an empty first segment if the first batches are lost and were not uploaded. Consumers skip a gap in
// a segment, but get OFFSET_OUT_OF_RANGE between the last remote segment and the first local one (RemoteLogManager.read).
func (s *editor) joinRemotePart(layout *assemble.Layout) {
	if _, hasRemotePart := assemble.RemoteStart(s.Partition, s.Copy); !hasRemotePart {
		return
	}
	from := max(s.localStart(), s.Partition.UploadedEnd(s.Copy))
	if from < (*layout)[0].Base {
		layout.At(from)
	}
}

// describeRemoteEffects says what the action means for the records in remote storage. It needs Result.End.
func (s *editor) describeRemoteEffects() {
	if s.Partition.Topic == internaltopic.RemoteLogMetadata.String() && len(s.Action.Loses) > 0 && !s.Truncated {
		s.warn(assemble.RemoteListLoss)
	}
	uploaded := s.Partition.Uploaded(s.Copy)
	if len(uploaded) == 0 || s.Truncated {
		return
	}
	// Only closed segments are uploaded. A follower that merely lags behind the uploads needs no warning.
	closedEnd := min(s.Partition.UploadedEnd(s.Copy), assemble.ActiveBase(s.Copy.Log))
	end := max(s.End, s.log.Segments[0].BaseOffset)
	isUploaded := func(l plan.PlanLoss) bool { return spans.Overlaps(uploaded, l.From, l.To) }
	if end < closedEnd {
		s.warn(fmt.Sprintf("remote storage has %s, but if this replica leads, it gives those offsets to new records. "+
			"To keep them, replace the damaged .log with its copy from remote storage instead", words.Offsets(end, closedEnd)))
	} else if slices.ContainsFunc(s.Action.Loses, isUploaded) {
		s.Evidence = append(s.Evidence, "remote storage has a copy of dropped offsets, which consumers get once no local segment covers them")
	}
}

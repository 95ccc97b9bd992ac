package folder

import (
	"fmt"
	"slices"

	"kafsck/cli/statement"
	"kafsck/internal/visible"
	"kafsck/internal/words"
)

// UnusedEvidence returns the note for server logs or acknowledgements that come after the closing, or "".
func (f *Folder) UnusedEvidence(typed statement.List) string {
	late := typed.Where(func(s statement.Statement) bool {
		isEvidence := s.Flag == statement.ServerLog || s.Flag == statement.Acks
		return isEvidence && !slices.ContainsFunc(f.Statements, func(old Stored) bool { return old.Statement == s })
	})
	if !f.Closed() || len(late) == 0 || len(f.Rounds) == 0 {
		return ""
	}
	command := visible.Command(slices.Concat([]string{"kafsck"}, late.Words(), f.Rounds[0].Paths())...)
	return fmt.Sprintf("%s is closed, so its result and its postmortem do not use --%s. To judge the first evidence with %s, run: %s",
		f.Path, late[0].Flag, words.Plural(len(late), "it", "these files"), command)
}

package bundle

import (
	"fmt"
	"strings"

	"kafsck/internal/visible"
	"kafsck/internal/words"
)

// Range asks for detail of the offsets [From, To) of a partition.
type Range struct {
	Partition string `json:"partition"`
	From      int64  `json:"from"`
	To        int64  `json:"to"`
	Detail    Detail `json:"detail"`
}

// Missing is the error of a question that needs more detail than was collected.
type Missing struct {
	Range
	In *Listing
	// Anew says that no supplement can help: the log has changed, or has to be read whole.
	Anew bool
}

func (m *Missing) Error() string {
	return fmt.Sprintf("the bundle lacks the %s of %s; on its broker run: %s", m.What(), words.Offsets(m.From, m.To), m.Command())
}

// What names the missing detail.
func (m *Missing) What() string {
	return [...]string{"segments", "batch headers", "record hashes", "records"}[m.Detail]
}

// WholeFlag starts the end of a Command that needs a partition hashed whole. What precedes it is the
// same for all partitions of a bundle.
const WholeFlag = " --whole "

// Whole returns that flag for a partition or topic, quoted for a shell.
func Whole(name string) string { return WholeFlag + visible.Command(name) }

// Command returns the command line that fetches the detail.
func (m *Missing) Command() string {
	b := m.In.LogDir.Bundle
	stem := strings.TrimSuffix(b.Name, Extension)
	if m.Anew {
		line := []string{"kafsck", "collect"}
		for _, d := range b.LogDirs {
			line = append(line, d.Source)
		}
		command := visible.Command(append(line, "--out", stem+".new"+Extension)...)
		if m.Detail > Summary {
			command += Whole(m.Partition)
		}
		return command
	}
	return visible.Command("kafsck", "collect", m.In.LogDir.Source, "--"+m.Detail.String(), fmt.Sprintf("%s:%d-%d", m.Partition, m.From, m.To-1),
		"--out", fmt.Sprintf("%s.%s.%s-%d%s", stem, m.Partition, m.Detail, m.From, Extension))
}

package bundle

import (
	"errors"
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

// Missing is the error returned when a question needs more detail than the bundle has.
type Missing struct {
	Range
	In *Listing
	// Anew means that a supplement cannot help and a new bundle is needed, because the log has
	// changed or has to be read in full.
	Anew bool
}

func (m *Missing) Error() string {
	return fmt.Sprintf("the bundle lacks the %s of %s; on its broker run: %s", m.What(), words.Offsets(m.From, m.To), m.Command())
}

// What names the missing detail.
func (m *Missing) What() string {
	return [...]string{"segments", "batch headers", "record hashes", "records"}[m.Detail]
}

// Whole returns the --whole flag, quoted for a shell, that makes collect hash all of a partition or
// topic.
func Whole(name string) string { return " --whole " + visible.Command(name) }

// Replacement returns the command that collects a new bundle. whole is true if that command also
// needs the --whole flag for this partition.
func (m *Missing) Replacement() (command string, whole bool) {
	b := m.In.LogDir.Bundle
	line := []string{"kafsck", "collect"}
	for _, d := range b.LogDirs {
		line = append(line, d.Source)
	}
	return visible.Command(append(line, "--out", strings.TrimSuffix(b.Name, Extension)+".new"+Extension)...), m.Detail > Summary
}

// Command returns the command line that fetches the detail.
func (m *Missing) Command() string {
	if m.Anew {
		command, whole := m.Replacement()
		return command + words.When(whole, Whole(m.Partition))
	}
	stem := strings.TrimSuffix(m.In.LogDir.Bundle.Name, Extension)
	return visible.Command("kafsck", "collect", m.In.LogDir.Source, "--"+m.Detail.String(), fmt.Sprintf("%s:%d-%d", m.Partition, m.From, m.To-1),
		"--out", fmt.Sprintf("%s.%s.%s-%d%s", stem, m.Partition, m.Detail, m.From, Extension))
}

// IsMissing reports whether err wraps a *Missing.
func IsMissing(err error) bool {
	_, ok := errors.AsType[*Missing](err)
	return ok
}

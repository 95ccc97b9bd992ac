package diagnosis

import (
	"path/filepath"
	"slices"
	"strings"

	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/page"
)

// addToFiles notes a finding that is about one of the named files.
func (t *Check) addToFiles(f *finding.Finding) {
	if len(t.Files) == 0 || f.Severity == finding.Note {
		return
	}
	places := []string{f.At.File}
	if f.Count > 1 { // the finding stands for several files
		for _, e := range f.Evidence {
			places = append(places, e.Place.File)
		}
	}
	for _, file := range t.Files {
		if slices.ContainsFunc(places, func(shown string) bool { return shown != "" && isSamePath(t.Paths.Typed(shown), file) }) {
			if t.ofFiles == nil {
				t.ofFiles = map[string][]string{}
			}
			lists.AppendAt(t.ofFiles, file, string(f.Code)+": "+f.Summary)
		}
	}
}

func isSamePath(a, b string) bool {
	first, errFirst := filepath.Abs(a)
	second, errSecond := filepath.Abs(b)
	return errFirst == nil && errSecond == nil && first == second
}

// fileLines reports the named files, if some findings are about others.
func (t *Check) fileLines() (lines []string) {
	others := t.counts[finding.Warning] + t.counts[finding.Damage] + t.counts[finding.Loss]
	var unaffected []string
	for _, file := range t.Files {
		found := t.ofFiles[file]
		if others -= len(found); len(found) > 0 {
			lines = append(lines, headline("FILE", visible.Escape(file+": "+strings.Join(words.First(found, page.FewPartitions), "; ")))...)
		} else {
			unaffected = append(unaffected, file)
		}
	}
	if others <= 0 {
		return nil
	}
	if len(unaffected) > 0 && len(t.unread) == 0 {
		lines = append(lines, headline("FILE", visible.Escape(words.Some(unaffected, page.FewPartitions))+": no fault found. The findings below are about the files around "+words.Plural(len(unaffected), "it", "them"))...)
	}
	return lines
}

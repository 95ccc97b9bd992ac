package report

import "kafsck/internal/words"

// okWord opens the line of a prediction that found nothing wrong. It is no plain OK while an
// input was not read.
func (s *Scope) okWord() string {
	if s.Errors > 0 {
		return "OK?    "
	}
	return "OK     "
}

// unreadHead is the first line of a prediction that lacks some of its inputs.
func (s *Scope) unreadHead() []string {
	if s.Errors == 0 {
		return nil
	}
	return indented("NOT READ ", words.Count(s.Errors, "input", "inputs")+", which may change this prediction")
}

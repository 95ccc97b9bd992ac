package runbook

import "kafsck/internal/steps"

// Preliminary returns what may be said of a list while the logs are still being read: the warning against a start, if it has
// one. Damage that is still unread can change every other step.
func Preliminary(list steps.List) steps.List {
	if word, _ := Warning(list); word == "" || isCuredByStart(list) {
		return nil
	}
	return list[:1]
}

package page

import "kafsck/internal/visible"

// LeftoverHint says how a verb compares a directory that it has left out because Kafka does not serve it.
func LeftoverHint(s *Scope, verb string, typed func(path string) string) []string {
	if s.Uncompared == nil {
		return nil
	}
	return WithCommand("A directory that Kafka does not serve may have lost records. To compare it with the replica, name both folders:",
		visible.Command("kafsck", verb, typed(s.Uncompared[0]), typed(s.Uncompared[1])))
}

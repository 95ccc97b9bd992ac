package middle

import "strings"

type result struct{ Why, File string }

func readsProse(r result, text string) bool {
	return strings.HasPrefix(r.Why, r.File) ||
		strings.Contains(text, "no leader") ||
		strings.HasSuffix(r.File, ".log") || strings.HasSuffix(r.Why, ".")
}

// Package analysis has the screens for loss, candidate leaders, the next start, history and
// transactions. Package narrate supplies their sentences.
package analysis

// Package verdict answers "how bad is it?" once. It turns the results of package incident into
// a class, totals and advice, for one partition and for all inputs. Text, JSON, the browser and
// the exit code only show what it says.
//
// Strings returned from here are not escaped: names in them come from the inputs.
//
// The folder has these packages:
//
//	runbook      says what to do next
//	starts       decides whether a node may start
//	nodes        says which nodes were running
//	keep         finds the records that a step could destroy
//	closing      accounts for every record of the first evidence in newer copies
//	attempts     finds a step that has no effect
//	planverdict  judges the plans of repair and salvage
//	supplement   lists what collect --tails fetches
//	throttle     the commands that limit the rate of a catch-up
//	absence      says why an offset has no record
//	narrate      the headlines, and other wording that the outputs share
package verdict

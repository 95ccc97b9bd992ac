// Package verdict answers "how bad is it?" once. It turns the results of package incident into
// a class, totals and advice, for one partition and for all inputs. Text, JSON, the browser and
// the exit code only show what it says.
//
// Strings returned from here are not escaped: names in them come from the inputs.
package verdict

// Package budget holds what the process may use: memory, parallel jobs and a temporary directory.
//
// Like Go's own memory limit, the budget belongs to the process. The command line sets it once, and
// every table whose size depends on the input takes its limit from here.
package budget

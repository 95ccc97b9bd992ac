// Package logread reads logs for code that makes many passes over them, such as the repair planner.
// As with bufio.Scanner, errors are checked at the end: the first failure or a cancellation ends
// every pass, and the caller must check [Reader.Err] before it uses a result.
package logread

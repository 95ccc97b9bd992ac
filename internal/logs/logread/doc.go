// Package logread reads logs for planners that make many passes. As with bufio.Scanner, the first failure
// or a cancellation ends every pass, and the caller must check [Reader.Err] before it uses a result.
package logread

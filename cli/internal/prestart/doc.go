// Package prestart runs before a broker starts. It copies the ends of the logs that the start can truncate into a file
// beside them, and leaves it to the other verbs to judge whether anything was lost.
//
// It must never hold up the broker. So whatever reads a disk runs in a goroutine that is abandoned at its deadline, and
// a failure is only reported. A repair, once begun, is the one thing that it waits for.
package prestart

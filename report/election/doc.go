// Package election prints kafsck predict leader: what each candidate would lose, and the steps that
// elect the recommended one. Leaders is the entry point.
package election

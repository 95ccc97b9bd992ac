// Command kafsck-restore writes the records that "kafsck export --lost" saved to the running
// cluster. It is a program of its own so that kafsck needs no network code. See docs/unclean-election.md.
package main

import (
	"os"

	"kafsck/cmd/kafsck-restore/command"
)

func main() {
	os.Exit(command.Main(os.Args[1:], os.Stdout, os.Stderr))
}

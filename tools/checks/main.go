// Checks chooses the tests of the sweeps and of the live parts, and runs them. .ci/full calls it.
//
//	checks sweeps MINUTES      runs the sweeps on new seeds for that long
//	checks live PART/PARTS     runs one part of the live tests
//	checks live-parts          prints how many parts the live tests need
//
// Its working directory is the top of the repository.
package main

import (
	"errors"
	"fmt"
	"os"
	"strconv"
)

var errUsage = errors.New("usage: checks sweeps MINUTES | live PART/PARTS | live-parts")

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "checks:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) == 1 && args[0] == "live-parts" {
		return printLiveParts()
	}
	if len(args) != 2 {
		return errUsage
	}
	switch args[0] {
	case "sweeps":
		minutes, err := strconv.Atoi(args[1])
		if err != nil || minutes < 1 {
			return fmt.Errorf("the sweeps take a number of minutes, such as 20, and not %q", args[1])
		}
		return runSweeps(minutes)
	case "live":
		return runLive(args[1])
	}
	return errUsage
}

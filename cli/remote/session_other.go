//go:build !unix

package remote

import "os/exec"

func withoutTerminal(*exec.Cmd) {}

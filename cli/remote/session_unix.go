//go:build unix

package remote

import (
	"os/exec"
	"syscall"
)

// withoutTerminal keeps a command and its children from the user's terminal. Many run at once, so nobody could answer
// their questions. ssh's BatchMode would not reach the ssh of a jump host.
func withoutTerminal(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} }

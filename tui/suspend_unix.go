//go:build unix

package tui

import (
	"os"
	"os/signal"
	"syscall"
	"time"
)

// stopProcess returns when the shell continues the job. If ssh -t or kubectl exec has started it without a shell, the kernel
// discards the signal.
func stopProcess() error {
	if os.Getppid() == 1 {
		return errNoShell // The init of a container lets its child stop, and never continues it.
	}
	continued := make(chan os.Signal, 1)
	signal.Notify(continued, syscall.SIGCONT)
	defer signal.Stop(continued)
	err := syscall.Kill(0, syscall.SIGTSTP)
	if err != nil {
		return err
	}
	for range 4 { // One of these periods passes while the process is stopped.
		select {
		case <-continued:
			return nil
		case <-time.After(40 * time.Millisecond):
		}
	}
	return errNoShell
}

//go:build unix

package console

import (
	"os"

	"golang.org/x/sys/unix"
)

// DiscardTyped drops the lines that were typed on the terminal before a question was put.
func (a *App) DiscardTyped() {
	terminal, ok := a.Stdin.(*os.File)
	if !ok || !a.CanAsk() {
		return
	}
	line := make([]byte, 4096)
	for {
		asked := []unix.PollFd{{Fd: int32(terminal.Fd()), Events: unix.POLLIN}}
		_, err := unix.Poll(asked, 0)
		if err == unix.EINTR {
			continue
		}
		if err != nil || asked[0].Revents&unix.POLLIN == 0 {
			return
		}
		if _, err := terminal.Read(line); err != nil {
			return
		}
	}
}

//go:build !linux

package logdir

import "time"

// bornAt finds no file, because only Linux is asked when one was created.
func bornAt(string) (born time.Time, exists bool) { return born, false }

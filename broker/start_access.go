package broker

import (
	"fmt"

	"kafsck/internal/words"
	"kafsck/logdir"
)

// access applies what the disk and the permissions do to a start, whatever the files hold. Each failure is an
// IOException, which takes the log directory offline (LogDirFailureChannel), and stops the node if the
// metadata log is in that directory.
func (s *starter) access(d *StartedDir) {
	ld := d.LogDir
	fail := func(where string, p *logdir.Partition, why string) {
		if p != nil && p == ld.Metadata {
			s.beforeLogs(where, "%s", why)
		}
		d.offline(where, "%s", why)
	}
	if ld.Space.Full() && !ld.Space.Shared {
		fail(ld.Path, ld.Metadata, "the disk is full, so the first writes fail")
	}
	if user := ld.User(); user.Known && user.UID != 0 {
		for _, x := range ld.Denied() {
			fail(x.Path, x.Partition, fmt.Sprintf("user %d, who owns the log directory, may not %s %s", user.UID, words.If(x.OnlyWriting, "write", "read"), x.Name))
		}
	}
}

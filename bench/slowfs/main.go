//go:build linux

// Command slowfs mounts a read-only view of a directory in which every operation takes longer, as on
// network storage. It runs a program, unmounts the view, and prints the number of operations on
// standard error. Each mount starts with a cold cache.
//
//	slowfs [-delay 2ms] DIR MOUNTPOINT PROGRAM ARGUMENT...
//
// The delay applies to each lookup, stat, open, read and directory read that reaches the file system.
// Like an NFS client, the kernel keeps names and attributes for three seconds. slowfs needs /dev/fuse,
// and either root's rights or fusermount.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"sync/atomic"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
)

func main() {
	delay := flag.Duration("delay", 2*time.Millisecond, "time added to each operation")
	flag.Parse()
	if flag.NArg() < 3 {
		fmt.Fprintln(os.Stderr, "usage: slowfs [-delay 2ms] DIR MOUNTPOINT PROGRAM ARGUMENT...")
		os.Exit(64)
	}
	code, err := run(*delay, flag.Arg(0), flag.Arg(1), flag.Args()[2:])
	if err != nil {
		fmt.Fprintln(os.Stderr, "slowfs:", err)
		os.Exit(70)
	}
	os.Exit(code)
}

func run(delay time.Duration, dir, mountPoint string, command []string) (exitCode int, err error) {
	root, err := fs.NewLoopbackRoot(dir)
	if err != nil {
		return 0, err
	}
	cacheTime := 3 * time.Second
	opt := &fs.Options{EntryTimeout: &cacheTime, AttrTimeout: &cacheTime, MountOptions: fuse.MountOptions{
		Name: "slowfs", Options: []string{"ro"}, DirectMount: true, DisableXAttrs: true, DisableSplice: true,
		MaxBackground:        1024,                 // the default of 12 would limit the reads that overlap
		DisabledCapabilities: fuse.CAP_PASSTHROUGH, // or reads would bypass the delay
	}}
	slow := &slowFS{RawFileSystem: fs.NewNodeFS(root, opt), delay: delay}
	server, err := fuse.NewServer(slow, mountPoint, &opt.MountOptions)
	if err != nil {
		return 0, err
	}
	go server.Serve()
	if err := server.WaitMount(); err != nil {
		return 0, err
	}
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	if err = cmd.Run(); cmd.ProcessState != nil {
		exitCode, err = cmd.ProcessState.ExitCode(), nil
	}
	fmt.Fprintf(os.Stderr, "slowfs: %d operations\n", slow.operations.Load())
	return exitCode, errors.Join(err, server.Unmount())
}

// slowFS delays the operations that a reader waits for.
type slowFS struct {
	fuse.RawFileSystem
	delay      time.Duration
	operations atomic.Int64
}

func (s *slowFS) wait() {
	s.operations.Add(1)
	time.Sleep(s.delay)
}

func (s *slowFS) Lookup(cancel <-chan struct{}, in *fuse.InHeader, name string, out *fuse.EntryOut) fuse.Status {
	s.wait()
	return s.RawFileSystem.Lookup(cancel, in, name, out)
}

func (s *slowFS) GetAttr(cancel <-chan struct{}, in *fuse.GetAttrIn, out *fuse.AttrOut) fuse.Status {
	s.wait()
	return s.RawFileSystem.GetAttr(cancel, in, out)
}

func (s *slowFS) Open(cancel <-chan struct{}, in *fuse.OpenIn, out *fuse.OpenOut) fuse.Status {
	s.wait()
	status := s.RawFileSystem.Open(cancel, in, out)
	out.OpenFlags |= fuse.FOPEN_NOFLUSH // closing a file that was only read needs no request
	out.OpenFlags &^= fuse.FOPEN_PASSTHROUGH
	return status
}

func (s *slowFS) Read(cancel <-chan struct{}, in *fuse.ReadIn, buf []byte) (fuse.ReadResult, fuse.Status) {
	s.wait()
	return s.RawFileSystem.Read(cancel, in, buf)
}

func (s *slowFS) Lseek(cancel <-chan struct{}, in *fuse.LseekIn, out *fuse.LseekOut) fuse.Status {
	s.wait()
	return s.RawFileSystem.Lseek(cancel, in, out)
}

func (s *slowFS) OpenDir(cancel <-chan struct{}, in *fuse.OpenIn, out *fuse.OpenOut) fuse.Status {
	s.wait()
	return s.RawFileSystem.OpenDir(cancel, in, out)
}

func (s *slowFS) ReadDir(cancel <-chan struct{}, in *fuse.ReadIn, out *fuse.DirEntryList) fuse.Status {
	s.wait()
	return s.RawFileSystem.ReadDir(cancel, in, out)
}

func (s *slowFS) ReadDirPlus(cancel <-chan struct{}, in *fuse.ReadIn, out *fuse.DirEntryList) fuse.Status {
	s.wait()
	return s.RawFileSystem.ReadDirPlus(cancel, in, out)
}

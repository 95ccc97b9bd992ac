// Package ports finds ports for the servers of tests.
package ports

import (
	"fmt"
	"net"
	"os"
	"sync/atomic"
	"testing"
)

// The range is below the ephemeral ports, any of which a client may take before the server has started. The lab uses higher ones.
const (
	first = 10000
	count = 8000
)

var tried atomic.Int64

// Free returns a port on which nothing listens. Each call gives another one.
func Free(t testing.TB) int {
	t.Helper()
	for range count {
		port := first + (os.Getpid()*97+int(tried.Add(1)))%count
		if l, err := net.Listen("tcp", address(port)); err == nil {
			l.Close()
			return port
		}
	}
	t.Fatalf("no port from %d to %d is free", first, first+count-1)
	return 0
}

// FreeAddress returns a free port with the loopback address.
func FreeAddress(t testing.TB) string {
	t.Helper()
	return address(Free(t))
}

// The blocks lie above the ports that the lab takes by default, and below the ephemeral ones.
const (
	firstBlock = 24000
	blockSize  = 50
	blocks     = 100
)

// Block returns the first of 49 ports that no other test uses until this one has ended. Tests run in several processes,
// so a listener on the port after those marks the block as taken.
func Block(t testing.TB) int {
	t.Helper()
	for i := range blocks {
		port := firstBlock + (os.Getpid()+i)%blocks*blockSize
		if mark, err := net.Listen("tcp", address(port+blockSize-1)); err == nil {
			t.Cleanup(func() { mark.Close() })
			return port
		}
	}
	t.Fatalf("no block of ports from %d on is free", firstBlock)
	return 0
}

func address(port int) string { return fmt.Sprintf("127.0.0.1:%d", port) }

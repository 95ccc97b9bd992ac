// Command bare is the least that any check of a log must do: read every byte of
// the files, step from header to header, compute each batch's CRC-32C. On one
// core, without tests of anything else. It is the yardstick of the benchmark.
//
//	bare PATH...
//
// Every file below a directory is read; those that are no .log get one CRC over their bytes.
package main

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
)

func main() {
	runtime.GOMAXPROCS(1)
	var batches, bytes int64
	for _, name := range os.Args[1:] {
		err := filepath.WalkDir(name, func(file string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() {
				return err
			}
			n, size, err := walk(file, file == name || filepath.Ext(file) == ".log")
			batches += n
			bytes += size
			return err
		})
		if err != nil {
			fmt.Fprintln(os.Stderr, "bare:", err)
			os.Exit(1)
		}
	}
	fmt.Println(batches, "batches,", bytes, "bytes")
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

var buf = make([]byte, 1<<20)

// walk reads one file; a log must consist of whole, undamaged batches.
func walk(name string, log bool) (batches, size int64, err error) {
	f, err := os.Open(name)
	if err != nil {
		return 0, 0, err
	}
	defer f.Close()
	have := 0
	for {
		n, err := f.Read(buf[have:])
		have += n
		size += int64(n)
		rest := buf[:have]
		if !log {
			crc32.Checksum(rest, castagnoli)
			rest = nil
		}
		for len(rest) >= 61 {
			length := 12 + int(binary.BigEndian.Uint32(rest[8:]))
			if length < 61 || length > len(buf) {
				return 0, 0, fmt.Errorf("%s: a batch of %d bytes", name, length)
			}
			if length > len(rest) {
				break
			}
			if crc32.Checksum(rest[21:length], castagnoli) != binary.BigEndian.Uint32(rest[17:]) {
				return 0, 0, fmt.Errorf("%s: batch %d has a wrong CRC", name, batches)
			}
			batches++
			rest = rest[length:]
		}
		have = copy(buf, rest)
		if errors.Is(err, io.EOF) {
			if have > 0 {
				return 0, 0, fmt.Errorf("%s: ends inside a batch", name)
			}
			return batches, size, nil
		}
		if err != nil {
			return 0, 0, err
		}
	}
}

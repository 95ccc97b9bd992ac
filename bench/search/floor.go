//go:build ignore

// Command floor does only what no search of a segment can leave out: on two cores, it gets each byte, computes its CRC and
// looks for a text. It knows no batches and no records. With -map it maps the file, as ripgrep does, instead of reading it.
// Build it from the root of the repository, whose packages it uses.
package main

import (
	"flag"
	"fmt"
	"hash/crc32"
	"log"
	"os"
	"sync"
	"syscall"

	"kafsck/internal/base/literal"
)

const (
	workers    = 2
	pieceBytes = 256 << 10
)

func main() {
	maps := flag.Bool("map", false, "map the file")
	flag.Parse()
	filter := literal.Text(flag.Arg(0)).Filter()
	file, err := os.Open(flag.Arg(1))
	if err != nil {
		log.Fatal(err)
	}
	info, err := file.Stat()
	if err != nil {
		log.Fatal(err)
	}
	size := info.Size()
	var mapped []byte
	if *maps {
		if mapped, err = syscall.Mmap(int(file.Fd()), 0, int(size), syscall.PROT_READ, syscall.MAP_SHARED); err != nil {
			log.Fatal(err)
		}
	}
	table := crc32.MakeTable(crc32.Castagnoli)
	var group sync.WaitGroup
	for worker := range int64(workers) {
		group.Go(func() {
			buffer := make([]byte, pieceBytes)
			var sum uint32
			var pieces int
			for at := worker * size / workers; at < (worker+1)*size/workers; at += pieceBytes {
				piece := buffer[:min(pieceBytes, size-at)]
				if *maps {
					piece = mapped[at:][:len(piece)]
				} else if _, err := file.ReadAt(piece, at); err != nil {
					log.Fatal(err)
				}
				sum = crc32.Update(sum, table, piece)
				if filter.Accepts(piece) {
					pieces++
				}
			}
			fmt.Println(sum, pieces)
		})
	}
	group.Wait()
}

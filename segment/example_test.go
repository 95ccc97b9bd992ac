package segment_test

import (
	"bytes"
	"fmt"
	"log"
	"os"

	"kafsck/segment"
)

// Walk reports damage in its frames and continues. An error is a failed read.
func ExampleWalk() {
	data, err := os.ReadFile("../testdata/example/broker-1/unclean-demo-0/00000000000000000000.log")
	if err != nil {
		log.Fatal(err)
	}
	data[70] ^= 1

	intact := 0
	for frame, err := range segment.Walk(bytes.NewReader(data), int64(len(data)), segment.ScanOptions{}) {
		switch {
		case err != nil:
			log.Fatal(err)
		case frame.Damage != nil:
			fmt.Println("damaged batch at position", frame.Pos)
		default:
			intact++
		}
	}
	fmt.Println("intact batches:", intact)
	// Output:
	// damaged batch at position 0
	// intact batches: 1
}

// Read the entries of a time index. The file is preallocated, and the zeros at its end are left out. ScanIndex reads an
// offset index in the same way.
func ExampleScanTimeIndex() {
	const baseOffset = 0 // from the name of the file
	file, err := os.Open("../testdata/example/broker-2/unclean-demo-0/00000000000000000000.timeindex")
	if err != nil {
		log.Fatal(err)
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		log.Fatal(err)
	}

	for entry, err := range segment.ScanTimeIndex(file, info.Size(), baseOffset) {
		if err != nil {
			log.Fatal(err)
		}
		fmt.Printf("the largest timestamp up to offset %d is %d\n", entry.Offset, entry.Timestamp)
	}
	// Output: the largest timestamp up to offset 99 is 1796003516018
}

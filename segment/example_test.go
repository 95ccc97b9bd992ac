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
	data, err := os.ReadFile("testdata/real/codecs.log")
	if err != nil {
		log.Fatal(err)
	}
	data[70] ^= 1

	sound := 0
	for frame, err := range segment.Walk(bytes.NewReader(data), int64(len(data)), segment.ScanOptions{}) {
		switch {
		case err != nil:
			log.Fatal(err)
		case frame.Damage != nil:
			fmt.Println("damaged batch at position", frame.Pos)
		default:
			sound++
		}
	}
	fmt.Println(sound, "sound batches")
	// Output:
	// damaged batch at position 0
	// 9 sound batches
}

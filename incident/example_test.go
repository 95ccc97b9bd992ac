package incident_test

import (
	"context"
	"fmt"
	"log"
	"os"

	"kafsck/incident"
	"kafsck/internal/files/demodata"
	"kafsck/logdir"
)

func Example() {
	dir, err := os.MkdirTemp("", "copies")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	if err := os.CopyFS(dir, demodata.Recording()); err != nil {
		log.Fatal(err)
	}

	copies, err := logdir.Discover([]string{dir}, logdir.Options{})
	if err != nil {
		log.Fatal(err)
	}
	defer copies.Close()
	for p := range incident.Open(copies, incident.Options{Compare: true}).Partitions(context.Background()) {
		for _, loss := range p.Losses {
			fmt.Println(p.Name, loss.Cause, "committed:", loss.Committed)
		}
	}
	// Output: unclean-demo-0 unclean-election committed: yes
}

// Command resident runs many kafsck commands in one process, because on a small history the start of a process costs more
// than the command. It reads each list of arguments as JSON, and answers with a historytest.Output.
package main

import (
	"encoding/json"
	"errors"
	"io"
	"log"
	"os"

	"kafsck/cli"
	"kafsck/internal/testing/historytest"
)

func main() {
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var args []string
		err := in.Decode(&args)
		if errors.Is(err, io.EOF) {
			return
		}
		if err == nil {
			err = out.Encode(historytest.Capture(cli.Main, args))
		}
		if err != nil {
			log.Fatal(err)
		}
	}
}

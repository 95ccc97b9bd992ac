// Command resident runs many kafsck commands in one process, because on a small history the start of a process costs more
// than the command. It reads each historytest.Command as JSON, and answers with a historytest.Output.
package main

import (
	"encoding/json"
	"errors"
	"io"
	"log"
	"os"

	"kafsck/cli"
	"kafsck/internal/historytest"
)

func main() {
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var command historytest.Command
		err := in.Decode(&command)
		if errors.Is(err, io.EOF) {
			return
		}
		if err == nil {
			err = os.Chdir(command.Dir)
		}
		if err == nil {
			err = out.Encode(historytest.Capture(cli.Main, command.Args))
		}
		if err != nil {
			log.Fatal(err)
		}
	}
}

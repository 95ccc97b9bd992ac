// Command kafsck reads copied Kafka log directories and tells what happened to
// the data. See "kafsck --help" and docs/.
package main

import (
	"os"
	"runtime"
	"runtime/debug"

	"kafsck/cli"
)

func main() {
	delayFirstCollection()
	os.Exit(cli.Main(os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
}

// delayFirstCollection lets the heap grow to 16 MiB, instead of 4, before garbage is first collected. A command on a
// small input ends sooner, and would otherwise collect several times.
func delayFirstCollection() {
	if os.Getenv("GOGC") != "" {
		return
	}
	usual := debug.SetGCPercent(400)
	// The first collection finds this object unused. One without a pointer could share its memory with a used one.
	runtime.AddCleanup(new(*byte), func(percent int) { debug.SetGCPercent(percent) }, usual)
}

// Package quietterm stops libraries from querying the terminal before main starts.
//
// bubbletea v1 queries the background colour in an init function: tea_init.go calls
// lipgloss.HasDarkBackground, which writes ESC ] 11 ; ? and ESC [ 6 n and waits up to five seconds
// for an answer. Every verb would therefore write escape sequences and wait. The query is skipped
// if TERM is "dumb", so this package's init sets TERM=dumb. That suits the browser too, whose first
// frame must not wait for an answer.
//
// This init must run before bubbletea's. Go initialises packages in the order of their import
// paths, each as soon as its imports are initialised (see "Package initialization" in the language
// specification). This package imports only os. bubbletea imports os/signal, which imports os, and
// "kafsck/internal/…" sorts before "os/signal". A test on a pseudo terminal checks the order in the
// linked program.
package quietterm

import "os"

var (
	term    string
	termSet bool
)

func init() {
	term, termSet = os.LookupEnv("TERM")
	os.Setenv("TERM", "dumb")
}

// Term returns the value that TERM had when the program started, or "" if it was not set.
func Term() string { return term }

// Restore resets TERM to its original value. A verb that takes over the terminal calls it.
func Restore() {
	if termSet {
		os.Setenv("TERM", term)
	} else {
		os.Unsetenv("TERM")
	}
}

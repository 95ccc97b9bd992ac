// Package endtoend tests bundles through the command line. Beside the unit tests of collect, Go would compile cli a
// second time for them.
package endtoend

import (
	"os"
	"testing"

	"kafsck/internal/fixture"
)

func TestMain(m *testing.M) { os.Exit(fixture.Main(m)) }

package archtest

import (
	"os"
	"testing"

	"kafsck/internal/fixture"
)

func TestMain(m *testing.M) { os.Exit(fixture.Main(m)) }

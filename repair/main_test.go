package repair_test

import (
	"os"
	"testing"

	"kafsck/internal/testing/fixture"
)

func TestMain(m *testing.M) { os.Exit(fixture.Main(m)) }

// Package tests has the external tests of the packages in repair/internal, so that Go links one binary for them all.
package tests

import (
	"os"
	"testing"

	"kafsck/internal/testing/fixture"
)

func TestMain(m *testing.M) { os.Exit(fixture.Main(m)) }

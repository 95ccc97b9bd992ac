// Package payloads tests the verbs on generated histories whose records repeat: heartbeats, tombstones, retries and
// replays. The generator knows the truth, and shares no code with the comparison of logs.
package payloads

import (
	"os"
	"testing"

	"kafsck/internal/fixture"
)

func TestMain(m *testing.M) { os.Exit(fixture.Main(m)) }

package tui

import "kafsck/tui/internal/state"

// Source is the opened inputs: an incident, its findings outside partitions, and how to close it.
type Source = state.Source

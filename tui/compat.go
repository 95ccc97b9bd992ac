package tui

import "kafsck/tui/state"

// Source is the opened inputs: an incident, its findings outside partitions, and how to close it.
type Source = state.Source

// Selection names the records that [Options.Export] is to write, and RecordRange is a part of it.
type (
	Selection   = state.Selection
	RecordRange = state.RecordRange
)

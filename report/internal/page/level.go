package page

// Level is how deep a check looks.
type Level string

// The levels, each with all of those before it.
const (
	LevelFiles   Level = "files"
	LevelBatches Level = "batches"
	LevelRecords Level = "records"
)

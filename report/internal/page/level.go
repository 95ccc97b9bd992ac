package page

// Level is how deep a check looks.
type Level string

// The levels. Each includes the checks of the ones before it.
const (
	LevelFiles   Level = "files"
	LevelBatches Level = "batches"
	LevelRecords Level = "records"
)

package page

// Level says how much of a log a check reads.
type Level string

// The levels. Each includes the checks of the ones before it.
const (
	LevelFiles   Level = "files"
	LevelBatches Level = "batches"
	LevelRecords Level = "records"
)

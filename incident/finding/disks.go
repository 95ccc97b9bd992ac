package finding

// DiskFull is the code for a log directory that has run out of space.
const DiskFull Code = "disk-full"

// RemovedSegmentsOpen is the code for segments that only the process of a running broker still has.
const RemovedSegmentsOpen Code = "removed-segments-open"

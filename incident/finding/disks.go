package finding

// DiskFull is the code for a log directory that has run out of space.
const DiskFull Code = "disk-full"

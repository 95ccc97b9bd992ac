package check

// The remedy for a replica that has missed a tombstone or a transaction marker.
const (
	refetchReplica = "Let an in-sync replica lead that has missed nothing. Then let the other one fetch the partition again, with its directory moved aside. " +
		"The verdict gives the steps. Do not restore the records."
	onlyRefetch = "the cleaner has removed the tombstone or the marker, so this replica has to fetch the partition again"
)

package rofs

// Space describes a file system.
type Space struct {
	Size int64 `json:"size"`
	// Free is what a user other than root may still write.
	Free int64 `json:"free"`
	// NoInodes is set if no more files can be created.
	NoInodes bool `json:"noInodes,omitempty"`
	// Device identifies the file system on this machine.
	Device uint64 `json:"-"`
	// Shared is set if it holds the partitions of several brokers, which are then probably copies.
	Shared bool `json:"-"`
}

// Full reports whether less than 1% and less than one segment of the default size are free. It is false for nil.
func (s *Space) Full() bool { return s != nil && (s.NoInodes || s.Free < min(s.Size/100, 1<<30)) }

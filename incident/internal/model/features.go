package model

import "kafsck/internal/admin/kafkacmd"

// Has reports whether the metadata.version proves that the cluster's release has a feature.
func (cl *Cluster) Has(f kafkacmd.Feature) bool {
	if cl.Metadata == nil {
		return false
	}
	level, ok := cl.Metadata.MetadataVersion()
	for _, x := range metadataReleases {
		if ok && level >= x.level {
			return f.In(x.release)
		}
	}
	return false
}

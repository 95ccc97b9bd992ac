package model

import "kafsck/internal/admin/kafkacmd"

// Has reports whether the metadata.version proves that the cluster's release has a feature.
func (cl *Cluster) Has(f kafkacmd.Feature) bool {
	_, release, ok := cl.metadataRelease()
	return ok && f.In(release)
}

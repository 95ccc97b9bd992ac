package report

import "kafsck/report/inventory"

// ExportedPart is a range of offsets that an export has taken from another directory.
type ExportedPart = inventory.ExportedPart

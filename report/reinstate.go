package report

import "kafsck/report/internal/recovery"

// The texts of an adoption that is not ready to be planned.
type (
	AdoptionSteps = recovery.AdoptionSteps
	Replan        = recovery.Replan
)

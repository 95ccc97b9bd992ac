package report

import "kafsck/report/internal/recovery"

// These types print the text for an adoption that cannot be planned yet.
type (
	AdoptionSteps = recovery.AdoptionSteps
	Replan        = recovery.Replan
)

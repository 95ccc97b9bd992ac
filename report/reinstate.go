package report

import "kafsck/report/repairs"

// These types print the text for an adoption that cannot be planned yet.
type (
	AdoptionSteps = repairs.AdoptionSteps
	Replan        = repairs.Replan
)

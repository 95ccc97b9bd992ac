package tui

import (
	"testing"

	"kafsck/internal/fixture"
)

func TestFirstScreenNamesWhatCanStillBeSaved(t *testing.T) {
	stage := fixture.Unpack(t, "deleted/recreated-and-retention")
	opened(t, 120, 30, stage).sees("DELETED: topics oops and again were deleted; 600 records", "Do now: keep the files").keys("v").sees("If the deletion was a mistake")
}

package incident

import "kafsck/incident/model"

// Onset is when the newest fault of some inputs began.
type Onset = model.Onset

// Run is the life of one broker process, as the cluster state records it.
type Run = model.Run

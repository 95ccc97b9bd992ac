package assemble

import "kafsck/incident"

// WithStages turns on the switches that a planner needs. It returns inc itself if they are on, so that its caller sees
// what the run adds to it.
func WithStages(inc *incident.Incident, needed func(*incident.Options) []*bool) *incident.Incident {
	hadAll := true
	complete := inc.With(func(o *incident.Options) {
		for _, isOn := range needed(o) {
			hadAll = hadAll && *isOn
			*isOn = true
		}
	})
	if hadAll {
		return inc
	}
	return complete
}

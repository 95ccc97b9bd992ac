package console

import (
	"kafsck/cli/metrics"
	"kafsck/internal/exit"
)

// BeginMetrics starts the file of --metrics, which must not lie in one of the inputs.
func (a *App) BeginMetrics(name string, inputs []string) (err error) {
	a.Metrics, err = create(name, inputs, metrics.Begin)
	return err
}

// EndMetrics records how the run ended, if --metrics was given, and returns the final exit code.
func (a *App) EndMetrics(code int) int {
	if a.Metrics == nil {
		return code
	}
	if err := a.Metrics.End(code); err != nil {
		a.Complain("%s", err)
		if code < exit.Usage {
			code |= exit.Incomplete
		}
	}
	return code
}

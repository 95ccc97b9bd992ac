package runbook

import "kafsck/internal/steps"

// endWithReport ends the steps of a cluster that has healed before any evidence was kept. Its check has nothing earlier
// to compare with. A folder needs no such step, because closing it names the report.
func (r *runbook) endWithReport() {
	r.list[len(r.list)-1].Text = "Check that nothing else is lost or damaged, and take any steps that this prints."
	if r.IsForReport {
		return
	}
	s := r.add(steps.Inspect, "write the report", nil, "Write the report for the owners of the data.")
	s.Command = r.Again("report", "--out", r.Out("report.html"))
	s.IsEpilogue = true
}

package page

import "path/filepath"

// RebuildLines offers to rebuild the cluster metadata if the inputs look like the brokers of a cluster that has lost
// them. Usually they were only left out of the copy, so the lines are conditional. The command is spelled out only
// for several brokers, because a rebuild from a part of a cluster sets the rest aside.
func RebuildLines(p *Paths, s *Scope) []string {
	const kraft = "If no node has __cluster_metadata-0 any more, start none, or all partitions are renamed to -stray. "
	m, text := s.Metadata, kraft+"Rebuild it from all brokers, with --controller for each controller's node.id:"
	switch {
	case (!m.Rebuildable || p.Again == nil) && m.Absent:
		return Wrap("", kraft+"Use kafsck repair plan --rebuild-metadata on all brokers.")
	case !m.Rebuildable || p.Again == nil:
		return nil
	case m.ZooKeeper:
		text = "If ZooKeeper's data is lost, stop all brokers and move them to KRaft, with --controller for each new controller's node.id:"
	}
	return append(Wrap("", text), "  "+p.Again("repair", "plan", "--rebuild-metadata", "--controller", "ID", "--out", filepath.Join(p.OutDir, "plan.json")))
}

package page

// RebuildLines offers to rebuild the cluster metadata if the inputs look like the brokers of a cluster that has lost
// them. Usually they were only left out of the copy, so the lines are conditional.
func RebuildLines(p *Paths, s *Scope) []string {
	lost := ""
	switch m := s.Metadata; {
	case p.Again == nil:
	case m.Absent, m.Rebuildable && !m.ZooKeeper: // after a power cut, the brokers look as if they were running
		lost = "If no node has __cluster_metadata-0 any more, start none, or all partitions are renamed to -stray. Rebuild it, with --controller for each controller's node.id:"
	case m.Rebuildable:
		lost = "If ZooKeeper's data is lost, stop the brokers and move them to KRaft, with --controller for each new controller's node.id:"
	}
	if lost == "" {
		return nil
	}
	return append(Wrap("", lost), "  "+p.Again("repair", "plan", "--rebuild-metadata", "--controller", "ID", "--out", "plan.json"))
}

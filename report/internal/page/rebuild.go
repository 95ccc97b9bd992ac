package page

// RebuildLines offers to rebuild the cluster metadata if the inputs look like the brokers of a cluster that has lost
// them. Usually they were only left out of the copy, so the lines are conditional.
func RebuildLines(p *Paths, s *Scope) []string {
	lost := ""
	switch m := s.Metadata; {
	case p.Again == nil:
	case m.Absent:
		lost = "If no node has __cluster_metadata-0 any more, start none, or all partitions are renamed to -stray. Rebuild it, with --controller for each controller's node.id:"
	case m.ZooKeeper && !m.Unusable && s.Brokers > 1 && s.WithoutMetadata > 0:
		lost = "If ZooKeeper's data is lost, stop the brokers and move them to KRaft, with --controller for each new controller's node.id:"
	}
	if lost == "" {
		return nil
	}
	return append(Wrap("", lost), "  "+p.Again("repair", "plan", "--rebuild-metadata", "--controller", "ID", "--out", "plan.json"))
}

package incident

import "kafsck/incident/model"

// UnreadMetadata lists the copies of the metadata log that were not read in full. It is empty without Options.Quick.
func (inc *Incident) UnreadMetadata() (list []model.UnreadDir) {
	for _, cl := range inc.Clusters {
		for _, c := range cl.MetadataCopies {
			if c.Outlined != nil && len(c.Outlined.Unread) > 0 {
				list = append(list, *c.Outlined)
			}
		}
	}
	return list
}

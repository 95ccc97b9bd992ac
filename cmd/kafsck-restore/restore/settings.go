package restore

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"kafsck/cmd/kafsck-restore/cluster"
	"kafsck/cmd/kafsck-restore/lostfile"
	"kafsck/format/incidentdir"
)

// DeleteDelay is the setting with which kafsck's steps keep the files of a deleted topic, and deleteDelayMs its value.
const (
	DeleteDelay   = "log.segment.delete.delay.ms"
	deleteDelayMs = "3600000"
)

// Change is a change of a dynamic setting. A value is empty if the setting is not set.
type Change struct {
	incidentdir.Owner
	Setting string `json:"setting"`
	Was     string `json:"was"`
	Now     string `json:"value"`
	// Temporary means that a step of this incident has asked for it, so that a run on the folder sets it back.
	Temporary bool `json:"-"`
}

// asked returns the earlier request for the present value of c, or nil.
func (r *Restore) asked(c Change) *Change {
	for _, a := range slices.Backward(r.Asked) {
		if a.Owner == c.Owner && a.Setting == c.Setting && a.Now == c.Now {
			return &a
		}
	}
	return nil
}

// Ask adds to r.Asked the temporary changes that would remove the Problems.
func (r *Restore) Ask(ctx context.Context) error {
	for _, p := range r.Problems {
		if p.Setting == "" || p.Lasting {
			continue
		}
		name, value, _ := strings.Cut(p.Setting, "=")
		c := Change{Owner: incidentdir.Owner{Type: incidentdir.Topic, Name: p.Topic}, Setting: name}
		live, _, err := r.client.Settings(ctx, []incidentdir.Owner{c.Owner})
		if err != nil {
			return err
		}
		c.Now = *cmp.Or(live[c.Owner][name], new(""))
		c.Was = c.Now
		if earlier := r.asked(c); earlier != nil { // it is raised a second time
			c.Was = earlier.Was
		}
		c.Now = value
		r.Asked = append(slices.DeleteFunc(r.Asked, func(a Change) bool { return a == c }), c)
	}
	return nil
}

// FindChanges compares the live settings with those of the first evidence. Without those, it looks only for those that a step has asked for.
func (r *Restore) FindChanges(ctx context.Context, s *State) error {
	if !r.OfRemovedRecords() && !r.WholeIncident {
		return nil
	}
	defaults := incidentdir.Owner{Type: incidentdir.Broker}
	before := map[incidentdir.Owner]map[string]string{defaults: nil}
	for _, c := range r.Asked {
		before[c.Owner] = nil
	}
	for _, x := range r.Settings {
		before[x.Owner] = x.Values
	}
	live, inSync, err := r.client.Settings(ctx, slices.Collect(maps.Keys(before)))
	s.inSync = inSync
	for owner, values := range live {
		for _, name := range slices.Compact(slices.Sorted(slices.Values(slices.AppendSeq(slices.Collect(maps.Keys(values)), maps.Keys(before[owner]))))) {
			c := Change{Owner: owner, Setting: name, Was: before[owner][name]}
			if now, isSet := values[name]; now != nil {
				c.Now = *now
			} else if isSet { // a secret
				continue
			}
			switch asked := r.asked(c); {
			case asked != nil:
				c.Was = asked.Was
				c.Temporary = true
			case name == DeleteDelay && c.Now == deleteDelayMs && owner == defaults:
				// The evidence may be from after the step that has set it.
				c.Was = strings.TrimPrefix(c.Was, deleteDelayMs)
				c.Temporary = r.WholeIncident && (r.Export.Adopts || slices.ContainsFunc(r.Partitions, (*lostfile.Partition).TopicGone))
				s.Delayed = !c.Temporary
			case r.Settings == nil, strings.EqualFold(strings.ReplaceAll(c.Was, " ", ""), strings.ReplaceAll(c.Now, " ", "")):
				continue
			}
			s.Changes = append(s.Changes, c)
		}
	}
	slices.SortStableFunc(s.Changes, func(a, b Change) int { return strings.Compare(a.Name, b.Name) })
	if cluster.IsDenied(err) {
		s.lacks(true, "DescribeConfigs on the cluster and on all topics")
		return nil
	}
	return err
}

// SetBack undoes the temporary changes, and moves them to s.Undone. A lagging replica may still need a higher limit, so
// that waits until all replicas are in sync. A change that the cluster refuses stays too.
func (r *Restore) SetBack(ctx context.Context, s *State) {
	for _, c := range s.Changes {
		due := c.Temporary && (s.inSync || c.Setting == DeleteDelay)
		if due && r.client.Set(ctx, c.Owner, c.Setting, c.Was) == nil {
			s.Undone = append(s.Undone, c)
			r.Asked = slices.DeleteFunc(r.Asked, func(a Change) bool { return a.Owner == c.Owner && a.Setting == c.Setting })
		}
	}
	s.Changes = slices.DeleteFunc(s.Changes, func(c Change) bool { return slices.Contains(s.Undone, c) })
}

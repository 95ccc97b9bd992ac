package restore

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"

	"kafsck/cmd/kafsck-restore/internal/cluster"
	"kafsck/internal/files/incidentdir"
)

// DeleteDelay is the setting with which kafsck's steps keep the files of a deleted topic, and deleteDelayMs its value.
const (
	DeleteDelay   = "log.segment.delete.delay.ms"
	deleteDelayMs = "3600000"
)

// temporary matches the other settings that the steps change for a while: throttles, the limits that checkLimits
// raises, and unclean elections. Turning those on again is left to a step, because someone may have turned them off for good.
var temporary = regexp.MustCompile(`\.throttled\.|\.dirs\.io\.max\.|^max\..*message\.bytes=|^message\.timestamp\..*max\.ms=|^unclean\.leader\.election\.enable=true`)

// Change is a dynamic setting that differs from the first evidence. A value is empty if the setting is not set.
type Change struct {
	incidentdir.Owner
	Setting, Was, Now string
	// Temporary means that the steps make such a change, so that a run on the folder sets it back.
	Temporary bool
}

// FindChanges compares the live settings with those of the first evidence. Without those, it looks only for DeleteDelay.
func (r *Restore) FindChanges(ctx context.Context, s *State) error {
	if !r.OfRemovedRecords() && !r.WholeIncident {
		return nil
	}
	defaults := incidentdir.Owner{Type: incidentdir.Broker}
	before := map[incidentdir.Owner]map[string]string{defaults: nil}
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
			c.Temporary = r.WholeIncident && temporary.MatchString(name+"="+c.Now)
			switch {
			case name == DeleteDelay && c.Now == deleteDelayMs && owner == defaults:
				// The evidence may be from after the step that has set it.
				c.Was = strings.TrimPrefix(c.Was, deleteDelayMs)
				c.Temporary = r.WholeIncident && r.BringsTopicsBack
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

// SetBack removes the temporary changes, from the cluster and from s. A lagging replica may still need a throttle or
// a higher limit, so those wait until all replicas are in sync. A change that the cluster refuses stays too.
func (r *Restore) SetBack(ctx context.Context, s *State) {
	s.Changes = slices.DeleteFunc(s.Changes, func(c Change) bool {
		due := c.Temporary && (s.inSync || c.Setting == DeleteDelay)
		return due && r.client.Set(ctx, c.Owner, c.Setting, c.Was) == nil
	})
}

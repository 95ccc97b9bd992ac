package page

import (
	"cmp"
	"fmt"
	"strings"

	"kafsck/broker"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// ClustersApart returns a headline if the disks belong to several clusters, and nil otherwise.
func ClustersApart(list []*model.Cluster) []string {
	if len(list) < 2 {
		return nil
	}
	var parts []string
	for _, cl := range list {
		refs := cl.Refs()
		is := words.If(len(refs) > 1, "are", "is")
		of := "in cluster " + cl.ID
		if cl.ID == "" {
			of = "in no known cluster"
		}
		parts = append(parts, fmt.Sprintf("%s %s %s", Brokers(refs), is, of))
	}
	return Wrap(fmt.Sprintf("%s CLUSTERS  ", cmp.Or(map[int]string{2: "TWO", 3: "THREE"}[len(list)], fmt.Sprint(len(list)))), strings.Join(parts, ", ")+". Each cluster is checked separately")
}

// ReleaseHints returns headlines for inputs that point to an older release than the default, when --kafka was
// not given.
func ReleaseHints(list []*model.Cluster) []string {
	var out Lines
	for _, cl := range list {
		switch _, h := cl.ReleaseFor(broker.Latest, false); {
		case h == nil:
		case len(h.Brokers) == 0:
			out.Wrapf("RELEASE  ", "%s. Assuming Kafka %s; use --kafka for another release", h.Why, h.Release)
		default:
			out.Wrap("RELEASE? ", ReleaseProse(h))
		}
	}
	return out
}

// ReleaseDoubts warns that the directories contradict the chosen release.
func ReleaseDoubts(release string, doubts []string) []string {
	if len(doubts) == 0 {
		return nil
	}
	return Wrap("WARNING  ", fmt.Sprintf("These directories were not written by Kafka %s: %s. So this prediction does not apply. Give the right release with --kafka, or omit the flag.",
		release, strings.Join(doubts, "; ")))
}

// ReleaseProse says that the directories do not show their Kafka release, and which release is assumed.
func ReleaseProse(h *model.ReleaseHint) string {
	return fmt.Sprintf("%s: %s. Assuming Kafka %s; if that is wrong, give the release, such as %s.", Brokers(h.Brokers), h.Why, h.Release, h.Flag)
}

// MixedClusters says which brokers belong to which cluster, or returns "" if there is only one.
func MixedClusters(all []*logdir.Broker) string {
	var clusters lists.Groups[string, string]
	for _, b := range all {
		if b.ClusterID != "" {
			clusters.Add(b.ClusterID, visible.Escape(b.String()))
		}
	}
	if clusters.Len() < 2 {
		return ""
	}
	var parts []string
	for id, names := range clusters.All {
		parts = append(parts, words.Named("broker", names, len(names))+words.Plural(len(names), " is", " are")+" in cluster "+visible.Escape(id))
	}
	return strings.Join(parts, "; ") + ": each cluster is checked separately"
}

// MixedHeadline returns the headlines that warn of several clusters, or of a Kafka release newer than kafsck.
func MixedHeadline(p *Paths) []string {
	if p == nil || p.Mixed == "" {
		return NewerHeadline(p)
	}
	return append(Wrap("MIXED  ", p.Mixed), NewerHeadline(p)...)
}

// NewerHeadline returns the headlines that warn of a Kafka release newer than kafsck.
func NewerHeadline(p *Paths) (out []string) {
	if p != nil {
		for _, text := range p.Newer {
			out = append(out, Wrap("NEWER  ", text)...)
		}
	}
	return out
}

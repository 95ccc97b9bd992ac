package known

import (
	"errors"
	"fmt"
	"slices"

	"kafsck/incident/knownfile"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// Foreign names the files that are of another cluster than the inputs.
func Foreign(list *knownfile.List, clusters []*model.Cluster) (out []logdir.PathError) {
	if list == nil {
		return nil
	}
	for _, f := range list.Files {
		if slices.ContainsFunc(clusters, func(cl *model.Cluster) bool { return mayBeOf(&f, cl) }) {
			continue
		}
		err := errors.New("this --known file was ignored, because none of its topic ids belongs to this cluster")
		if len(f.ClusterIDs) > 0 {
			err = fmt.Errorf("this --known file was ignored, because it is for another cluster, %s", words.List(lists.SortedKeys(f.ClusterIDs)))
		}
		out = append(out, logdir.PathError{Path: f.Name, Err: err})
	}
	return out
}

// mayBeOf goes by topic ids for a file of a release that wrote no cluster id.
func mayBeOf(f *knownfile.File, cl *model.Cluster) bool {
	switch {
	case len(f.ClusterIDs) > 0:
		return cl.ID == "" || f.ClusterIDs[cl.ID]
	case len(f.TopicIDs) == 0 || cl.State == nil || len(cl.State.Topics) == 0:
		return true
	}
	for id := range cl.State.Topics {
		if f.TopicIDs[id.String()] {
			return true
		}
	}
	return false
}

package topics

import (
	"slices"

	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
)

// logStart says that a partition's log start had reached an offset by some time.
type logStart struct {
	offset, ms int64
	// proved is false if only a setting of retention was changed at that time.
	proved   bool
	deletion *model.Deletion // nil unless a server log reports it
}

// logStarts finds out when log starts rose, without reading any log. It is for one goroutine at a time.
type logStarts struct {
	inputs *model.Inputs
	dirs   map[clusterLog][]*logdir.Partition
}

type clusterLog struct {
	cluster *model.Cluster
	nameAndNumber
}

// of returns what is known of a partition, by ascending offset.
func (s *logStarts) of(cl *model.Cluster, topic string, partition int32) (list []logStart) {
	topicID := ""
	// A consumer may have read from any replica, so the lowest log start counts.
	dirs := s.liveDirs(clusterLog{cl, nameAndNumber{topic, partition}})
	if len(dirs) > 0 {
		dir := lists.MaxBy(dirs, func(d *logdir.Partition) int64 { return -d.LogStart().Proved })
		list = startsOnDisk(cl, dir)
		if dir.HasTopicID {
			topicID = dir.TopicID.String()
		}
	}
	for _, d := range model.Deletions(s.inputs.ServerLines(cl, topic, partition, topicID)) {
		if d.LastMs >= 0 {
			list = append(list, logStart{offset: d.To, ms: d.LastMs, proved: true, deletion: &d})
			list = slices.DeleteFunc(list, func(x logStart) bool { return !x.proved && x.offset == d.To })
		}
	}
	lists.SortStableBy(list, func(x logStart) int64 { return x.offset })
	return list
}

func (s *logStarts) liveDirs(log clusterLog) []*logdir.Partition {
	if s.dirs == nil {
		s.dirs = map[clusterLog][]*logdir.Partition{}
		for _, cl := range s.inputs.Clusters {
			for dir := range cl.AllPartitions() {
				if dir.State == logdir.Live {
					lists.AppendAt(s.dirs, clusterLog{cl, nameAndNumber{dir.Topic, dir.Partition}}, dir)
				}
			}
		}
	}
	for i, dir := range s.dirs[log] {
		s.dirs[log][i] = dir.Listed()
	}
	return s.dirs[log]
}

// startsOnDisk dates the present log start. A broker rewrites the epoch file whenever it raises the log start
// (LeaderEpochFileCache.truncateFromStartAsyncFlush), so the last rise is no later than that file.
func startsOnDisk(cl *model.Cluster, dir *logdir.Partition) (list []logStart) {
	start := dir.LogStart().Proved
	if start == 0 {
		return nil
	}
	if written := cl.Disks[dir.LogDir.Broker].Window.Times.Of(dir.EpochsFile); !written.IsZero() {
		list = append(list, logStart{offset: start, ms: written.UnixMilli(), proved: true})
	}
	var topic *kraft.Topic
	if cl.State != nil {
		topic = cl.State.Topics[dir.TopicID]
	}
	for _, c := range model.SettingChanges(cl.State, topic, model.RetentionSettings...) {
		if !c.FromSnapshot {
			list = append(list, logStart{offset: start, ms: c.TimeMs})
		}
	}
	return list
}

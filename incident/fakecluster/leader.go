package fakecluster

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"

	"kafsck/broker/fetched"
	"kafsck/format/checkpoint"
	"kafsck/format/restorecall"
	"kafsck/incident/model"
	"kafsck/logdir"
)

// Leader is a running broker that leads every log of a directory.
type Leader struct {
	ID  int32
	Dir string
	// Sent counts the bytes of its responses to Fetch requests.
	Sent int64

	c *Cluster
}

// leaderEpoch is above that of any recording.
const leaderEpoch = 99

// NewLeader returns the leader of the logs in a log directory, which it reads anew for each answer.
func NewLeader(t *testing.T, id int32, dir string) *Leader {
	return &Leader{ID: id, Dir: dir, c: &Cluster{t: t}}
}

// Survey returns what the cluster says about the stopped one of the brokers 1 to 3, once the leader has taken over from it.
func (l *Leader) Survey(stopped int32) *restorecall.Survey {
	files, err := logdir.Discover([]string{l.Dir}, logdir.Options{})
	l.c.must(err)
	defer files.Close()
	all := []int32{1, 2, 3}
	running := among(all, func(id int32) bool { return id != stopped })
	s := &restorecall.Survey{ClusterID: files.Brokers[0].ClusterID, Broker: stopped, Brokers: running, Partitions: map[string]*restorecall.Partition{},
		Quorum: &restorecall.Quorum{Voters: all, Following: running}}
	for _, p := range files.LogDirs()[0].Partitions {
		state := l.c.stateOf(p.HostPath)
		start, _ := p.LogDir.LogStarts.Line(p)
		log := &restorecall.Log{Start: max(state.LogStart, start), End: state.LogEnd, HighWatermark: &state.LogEnd, Bytes: new(p.LogBytes())}
		for _, e := range checkpoint.ParseEpochs(l.c.read(filepath.Join(p.HostPath, epochFile))).Entries {
			if e.StartOffset < log.End {
				log.Epochs = append(log.Epochs, restorecall.Epoch{Epoch: e.Epoch, Start: e.StartOffset})
			}
		}
		log.Epochs = append(log.Epochs, restorecall.Epoch{Epoch: leaderEpoch, Start: log.End})
		settings := &restorecall.Settings{CleanupPolicy: "delete", AllowsUnclean: new(false)}
		if _, isCleaned := p.LogDir.CleanerOffsets.Line(p); isCleaned || p.Topic[0] == '_' {
			settings.CleanupPolicy = "compact"
		}
		s.Partitions[p.Name()] = &restorecall.Partition{TopicID: p.TopicID.String(), Leader: l.ID, LeaderEpoch: leaderEpoch, Replicas: all, ISR: running, Log: log,
			Settings: settings}
	}
	return s
}

// Answer writes what kafsck-restore answers to a question about batches.
func (l *Leader) Answer(w io.Writer, q *restorecall.BatchQuestion) error {
	dir := filepath.Join(l.Dir, fmt.Sprint(q.Topic, "-", q.Partition))
	return fetched.Answer(w, q, func(offset int64, maxBytes int32) ([]byte, *restorecall.Ending) {
		data, ending := read(dir, offset, int(maxBytes))
		l.Sent += int64(len(data))
		return data, ending
	})
}

// Serve lets the leader answer a cluster's questions about batches.
func (l *Leader) Serve(cl *model.Cluster) {
	cl.Probe = func(_ context.Context, q restorecall.BatchQuestion) ([]byte, restorecall.Ending) {
		var answer, batches bytes.Buffer
		l.c.must(l.Answer(&answer, &q))
		ending, err := restorecall.ReadBatches(&answer, &batches, q.MaxBytes)
		l.c.must(err)
		return batches.Bytes(), ending
	}
	cl.FetchLog = func(ctx context.Context, q restorecall.BatchQuestion) (*io.SectionReader, restorecall.Ending) {
		batches, ending := cl.Probe(ctx, q)
		return io.NewSectionReader(bytes.NewReader(batches), 0, int64(len(batches))), ending
	}
}

// read returns bytes of one segment, as LocalLog.read does. It checks no CRC.
func read(dir string, offset int64, maxBytes int) ([]byte, *restorecall.Ending) {
	segments, _ := filepath.Glob(filepath.Join(dir, "0*.log")) // the pattern is valid
	if len(segments) == 0 || offset < baseOf(segments[0]) {
		return nil, &restorecall.Ending{Outcome: restorecall.NotServed, Offset: offset}
	}
	for i, segment := range segments {
		if i+1 < len(segments) && baseOf(segments[i+1]) <= offset {
			continue
		}
		data, err := os.ReadFile(segment)
		if err != nil {
			return nil, &restorecall.Ending{Outcome: restorecall.Failed, Failure: err.Error()}
		}
		for _, b := range batchesOf(data) {
			if b.next > offset {
				return data[:min(max(maxBytes, len(b.data)), len(data))], nil
			}
			data = data[len(b.data):]
		}
		if len(data) > 0 {
			return nil, &restorecall.Ending{Outcome: restorecall.Corrupt, Offset: offset}
		}
	}
	return nil, nil
}

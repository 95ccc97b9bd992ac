package report

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/logdir"
	"kafsck/report/inventory"
	"kafsck/report/jsonline"
)

type logDirLine struct {
	Type              string   `json:"type"`
	Broker            brokerID `json:"broker"`
	Path              string   `json:"path"`
	ClusterID         *string  `json:"clusterId"`
	BrokerSource      *string  `json:"brokerSource"`
	DirectoryID       *string  `json:"directoryId"`
	CleanShutdown     bool     `json:"cleanShutdown"`
	Live              bool     `json:"live"`
	Complete          bool     `json:"complete"`
	Directories       int      `json:"directories"`
	Metadata          *string  `json:"metadata"`
	NewestFile        *string  `json:"newestFile"`
	NewestFileMs      *int64   `json:"newestFileMs"`
	MetadataFiles     int      `json:"metadataFiles"`
	MetadataBytes     int64    `json:"metadataBytes"`
	MetadataSnapshots int      `json:"metadataSnapshots"`
}

type unknownLine struct {
	Type  string  `json:"type"`
	Path  string  `json:"path"`
	Bytes *int64  `json:"bytes"`
	Why   *string `json:"why"`
}

// LogDirs writes a line for each log directory and for each file that Kafka does not recognise.
func (j *JSON) LogDirs(c *logdir.Case) {
	for _, b := range c.Brokers {
		for _, d := range b.Dirs {
			l := logDirLine{Type: "log-dir", Broker: brokerOf(model.BrokerRef{ID: b.ID, Known: b.IDKnown, Name: b.Name}), Path: d.Path, ClusterID: text(b.ClusterID),
				BrokerSource: text(b.IDSource), CleanShutdown: d.CleanShutdown, Live: d.Live, Complete: !d.Incomplete && !d.Partial, Directories: len(d.Partitions)}
			if d.Meta != nil {
				l.DirectoryID = text(d.Meta.DirectoryID)
			}
			if !d.NewestModTime.IsZero() {
				l.NewestFile, l.NewestFileMs = timestamp(d.NewestModTime.UnixMilli())
			}
			if m := d.Metadata; m != nil {
				l.Metadata, l.MetadataSnapshots = text(m.Dir), len(m.Snapshots)
				for _, s := range m.Segments {
					if s.Log != nil {
						l.MetadataFiles, l.MetadataBytes = l.MetadataFiles+1, l.MetadataBytes+max(s.Log.Size, 0)
					}
				}
			}
			j.Line(l)
		}
	}
	for _, f := range unknownFiles(c) {
		j.Line(unknownLine{"unknown-file", f.Path, atLeast0(f.Size), text(f.Why)})
	}
}

func unknownFiles(c *logdir.Case) []*logdir.File {
	out := slices.Clone(c.Unknown)
	for _, d := range c.LogDirs() {
		out = append(out, d.Unknown...)
		for _, p := range d.Partitions {
			out = append(out, p.Unknown...)
		}
		if d.Metadata != nil {
			out = append(out, d.Metadata.Unknown...)
		}
	}
	return out
}

type inputFileLine struct {
	Type       string  `json:"type"`
	Path       string  `json:"path"`
	PathBytes  []byte  `json:"pathBytes,omitempty"` // set if the name is not UTF-8
	Size       *int64  `json:"size"`
	ModifiedMs *int64  `json:"modifiedMs"`
	SHA256     *string `json:"sha256"`
	Other      string  `json:"other,omitempty"`
	State      string  `json:"state,omitempty"`
	Listed     string  `json:"listed,omitempty"`
	Was        string  `json:"listedOther,omitempty"`
}

// InputFile writes a line of the type input-file.
func (j *JSON) InputFile(f *inventory.InputFile) {
	l := inputFileLine{Type: "input-file", Path: f.Path, SHA256: text(f.SHA256), State: string(f.State), Listed: f.Listed, Was: string(f.Was)}
	l.PathBytes = jsonline.RawBytes(f.Path)
	if f.File != nil && f.File.Other != "" {
		l.Other = string(f.File.Other)
	} else if f.File != nil {
		ms := f.File.ModTime.UnixMilli()
		l.Size, l.ModifiedMs = &f.File.Size, &ms
	}
	j.Line(l)
}

package cli

import (
	"cmp"
	"path/filepath"
	"slices"

	"kafsck/cli/console"
	"kafsck/cli/folder"
	"kafsck/cli/input"
	"kafsck/cli/statement"
	"kafsck/incident"
	"kafsck/incident/knownfile"
)

// findIncidents looks for the folders of this cluster's incidents in the directory that the steps write to, or beside
// the folder that the inputs lie in. A closed one accounts for its losses, as with --known, and the steps go on in an
// open one.
func (s *session) findIncidents(opt *incident.Options) (name string, open bool, err error) {
	r := s.req
	if len(s.c.Brokers) == 0 || !r.Takes(statement.Known) {
		return "", false, nil
	}
	if s.run != nil {
		return "", false, s.addPastOf(s.run.Folder, opt.Known)
	}
	if len(r.Before) == 1 {
		opt.Known.Folder = filepath.Clean(r.Before[0])
	}
	dir := console.OutsideOf(r.Paths)
	if parent := filepath.Dir(filepath.Clean(r.Paths[0])); folder.Is(parent) {
		dir = filepath.Dir(parent)
	}
	list, name := folder.Beside(dir, s.c.Brokers[0].ClusterID)
	// A report on an incident's own copies is about that incident.
	usesKnown := func(f *folder.Folder) bool {
		if len(r.Before) > 0 {
			return false
		}
		return r.Verb != "report" || s.endedBefore(f, folder.MomentOf(incident.Open(s.c, incident.Options{Quick: true})))
	}
	// When the browser loads its inputs again, the request names the folders of its first load, but the options lack them.
	var read []string
	if opt.Known != nil {
		read = slices.Clone(r.Known)
	}
	for _, f := range list {
		switch {
		case !f.Closed():
			name = f.Path
			open = true
		case f.ClusterID != "" && !slices.Contains(read, f.Path) && usesKnown(f):
			if !s.app.Quiet {
				s.app.Complain("note: the losses of the closed incident %s count as known", f.Path)
			}
			opt.Known = cmp.Or(opt.Known, new(knownfile.List))
			if !slices.Contains(r.Known, f.Path) {
				err = cmp.Or(err, r.State(statement.Known, f.Path))
			}
			err = cmp.Or(err, input.AddKnown(s.app, opt.Known, f.Path))
		}
	}
	return name, open, err
}

// addPastOf adds the incidents beside a folder that were closed before it began.
func (s *session) addPastOf(own *folder.Folder, known *knownfile.List) error {
	known.Folder = own.Path
	known.BeganMs = own.Rounds[0].Moment.TimeMs
	list := folder.Siblings(own.Path, own.ClusterID)
	for _, f := range list {
		isOther := f.Path != own.Path && f.ClusterID != ""
		if isOther && f.Closed() && s.endedBefore(f, own.Rounds[0].Moment) {
			if err := input.AddKnown(s.app, known, f.Path); err != nil {
				return err
			}
		}
	}
	return nil
}

// endedBefore reports whether all evidence of a closed folder is older than a moment.
func (s *session) endedBefore(f *folder.Folder, m folder.Moment) bool {
	if slices.ContainsFunc(f.Rounds, func(r folder.Round) bool { return r.Moment.TimeMs >= m.TimeMs }) {
		return false
	}
	known, err := input.ReadKnown(s.app, []string{f.Path})
	return err != nil || known.PastUntilMs() < m.TimeMs // the caller reports the error when it reads the folder
}

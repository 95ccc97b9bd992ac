package folder

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"kafsck/cli/internal/console"
	"kafsck/incident"
	"kafsck/internal/files/outfile"
	"kafsck/kraft"
)

const statementsFile = "flags.json"

// Moment is where the cluster metadata of some inputs end.
type Moment struct {
	Offset int64 `json:"metadataOffset"`
	TimeMs int64 `json:"timeMs"`
}

// MomentOf returns the moment of some inputs. Without metadata, it is that of their newest file.
func MomentOf(inc *incident.Incident) (m Moment) {
	for _, cl := range inc.Clusters {
		if cl.State != nil {
			m = Moment{cl.State.EndOffset, cl.State.EndTimeMs}
		}
		for _, d := range cl.Disks {
			if cl.State == nil || cl.StateFromZooKeeper() { // an idle ZooKeeper writes nothing
				m.TimeMs = max(m.TimeMs, d.Newest.UnixMilli())
			}
		}
	}
	return m
}

// StartedSince reports whether the inputs show that a broker has started after a moment. The id -1 stands for any broker.
func StartedSince(inc *incident.Incident, m Moment, id int32) bool {
	later := func(e kraft.BrokerEvent) bool {
		// A snapshot has the time at which it was made, but a broker's epoch is the offset of its registration.
		byOffset := e.FromSnapshot && m.Offset > 0 && e.BrokerEpoch >= m.Offset
		byTime := !e.FromSnapshot && e.TimeMs > m.TimeMs
		return e.Kind == kraft.Registered && (byOffset || byTime)
	}
	for _, cl := range inc.Clusters {
		if cl.State == nil {
			continue
		}
		for broker, b := range cl.State.Brokers {
			if (id < 0 || id == broker) && slices.ContainsFunc(b.Events, later) {
				return true
			}
		}
	}
	return false
}

// Statement is a flag that the operator has given once, and that later commands on the folder get too.
type Statement struct {
	Flag  string `json:"flag"`
	Value string `json:"value"`
	// Copy is where the folder has the file that Value names, relative to the statement's own folder.
	Copy string `json:"copy,omitempty"`
	// Moment is that of the inputs that it was made about.
	Moment Moment `json:"moment"`
}

// The flags that the folder keeps, by how long they hold.
var (
	untilItStarts  = []string{"down", "running", "dead", "freed"}
	untilAnyStarts = []string{"stopped", "no-outage", "leader", "server-log", "server-log-zone", "acks", "acks-complete"}
	lasting        = []string{"kafka", "command-config", "quick", "min-isr", "max-transaction-timeout", "server-properties", "known", "saved", "applied", "accept-loss", "keep-limit"}
	fileFlags      = []string{"server-log", "acks", "server-properties", "known", "saved", "applied"}
)

// Keeps reports whether the folder keeps a flag.
func Keeps(flag string) bool {
	return slices.Contains(slices.Concat(untilItStarts, untilAnyStarts, lasting), flag)
}

// Current returns those of the statements that hold for some inputs. A later one on whether a broker runs wins.
func Current(list []Statement, inc *incident.Incident) (current []Statement) {
	for _, s := range list {
		id := int64(-1)
		if slices.Contains(untilItStarts, s.Flag) {
			id, _ = strconv.ParseInt(s.Value, 10, 32)
		}
		if !slices.Contains(lasting, s.Flag) && StartedSince(inc, s.Moment, int32(id)) {
			continue
		}
		current = slices.DeleteFunc(current, func(old Statement) bool {
			contradicts := s.Flag == "stopped" || s.Flag == "down" && s.Value == old.Value
			return old.Flag == "running" && contradicts
		})
		current = append(current, s)
	}
	return current
}

// file splits the value of a flag that names a file, such as 2=server.log.
func (s Statement) file() (prefix, path string) {
	if id, path, found := strings.Cut(s.Value, "="); found && s.Flag == "server-log" && strings.Trim(id, "0123456789") == "" {
		return id + "=", path
	}
	return "", s.Value
}

// Argument returns the value for the flag, which names the folder's copy of a file.
func (s Statement) Argument() string {
	if s.Copy == "" {
		return s.Value
	}
	prefix, _ := s.file()
	return prefix + s.Copy
}

func (f *Folder) readStatements() error {
	f.Statements = nil
	for _, dir := range f.Files("stated-*") {
		var list []Statement
		if err := readDocument(filepath.Join(dir, statementsFile), &list); err != nil {
			return err
		}
		for _, s := range list {
			if !Keeps(s.Flag) || s.Copy != "" && !filepath.IsLocal(s.Copy) {
				return fmt.Errorf("%s has the flag %q with a value that kafsck does not keep. Remove that folder, and give its flags again", dir, s.Flag)
			}
			if s.Copy != "" {
				s.Copy = filepath.Join(dir, s.Copy)
			}
			f.Statements = append(f.Statements, s)
		}
	}
	return nil
}

// Has reports whether the folder has a statement already, or the file that it names.
func (f *Folder) Has(s Statement, among []Statement) bool {
	_, path := s.file()
	isOwnFile := slices.Contains(fileFlags, s.Flag) && console.Within(path, f.Path)
	return isOwnFile || slices.ContainsFunc(among, func(old Statement) bool { return old.Flag == s.Flag && old.Value == s.Value })
}

// CanKeep reports whether the folder can keep a statement. It cannot copy a pattern, a pipe or a part of an archive.
func CanKeep(s Statement) bool {
	_, path := s.file()
	return Keeps(s.Flag) && (!slices.Contains(fileFlags, s.Flag) || exists(path))
}

// Record adds statements, with copies of the files that they name.
func (f *Folder) Record(list []Statement) error {
	if len(list) == 0 {
		return nil
	}
	dir, err := outfile.NewDir(f.unusedAfter("stated"))
	if err != nil {
		return err
	}
	defer dir.Discard()
	dir.Private = true
	for i := range list {
		s := &list[i]
		if !slices.Contains(fileFlags, s.Flag) {
			continue
		}
		_, path := s.file()
		s.Copy = fmt.Sprint(i+1, "/", filepath.Base(path))
		files := map[string]string{s.Copy: path}
		if other, err := Open(path); err == nil { // an earlier incident, whose evidence is not needed
			files = map[string]string{}
			for _, known := range other.Known() {
				files[s.Copy+"/"+filepath.Base(known)] = known
			}
		}
		for name, from := range files {
			if err := copyInto(dir, name, from); err != nil {
				return err
			}
		}
	}
	return commit(dir, statementsFile, list)
}

// unusedAfter is like unused, but never fills a gap that the operator has left by removing a statement.
func (f *Folder) unusedAfter(stem string) string {
	number := 0
	for _, path := range f.Files(stem + "-*") {
		n, _ := strconv.Atoi(strings.TrimPrefix(filepath.Base(path), stem+"-"))
		number = max(number, n)
	}
	return filepath.Join(f.Path, fmt.Sprint(stem, "-", number+1))
}

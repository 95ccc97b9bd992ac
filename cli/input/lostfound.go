package input

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"kafsck/incident/model"
	"kafsck/logdir"
	"kafsck/replica/unnamed"
)

// LostFound returns the function that looks into the lost+found folders of the inputs. It reads them again only if it is
// told of other damage.
func LostFound(c *logdir.Case, clusters []*model.Cluster) func(short map[string][]string, hasLoss bool) []unnamed.Folder {
	var mu sync.Mutex
	results := map[string][]unnamed.Folder{}
	return func(short map[string][]string, hasLoss bool) []unnamed.Folder {
		mu.Lock()
		defer mu.Unlock()
		key := fmt.Sprint(short, hasLoss)
		if _, isKnown := results[key]; !isKnown {
			results[key] = asTyped(c.Inputs, unnamed.Find(placesOf(c, clusters, short, hasLoss)))
		}
		return results[key]
	}
}

// LostFoundAt is for PATHs that have no Kafka data.
func LostFoundAt(paths []string) []unnamed.Folder {
	return asTyped(paths, unnamed.Find(emptyPlaces(paths)))
}

func placesOf(c *logdir.Case, clusters []*model.Cluster, short map[string][]string, hasLoss bool) (places []unnamed.Place) {
	paths := slices.Clone(c.Inputs)
	typed := Locate(c)
	for _, e := range c.Errors {
		if e.HasNoLogDir() {
			paths = append(paths, typed(e.Path))
		}
	}
	places = emptyPlaces(paths)
	for _, cl := range clusters {
		for i := range places {
			if len(clusters) == 1 && places[i].Dir == nil {
				places[i].State = cl.State
			}
		}
		for _, d := range cl.LogDirs() {
			info, err := os.Stat(d.HostPath)
			isOnDisk := d.Collected == nil && err == nil && info.IsDir()
			isLoose := d.Bare && (d.Partial || filepath.Base(d.HostPath) == logdir.LostFoundName)
			if isOnDisk && !isLoose {
				places = append(places, unnamed.Place{Dir: d, Path: d.HostPath, State: cl.State, Short: short[cl.BrokerRefs[d.Broker].Name], HasLoss: hasLoss})
			}
		}
	}
	return places
}

// emptyPlaces returns those of some paths that are empty folders or new file systems.
func emptyPlaces(paths []string) (places []unnamed.Place) {
	for _, path := range paths {
		host, err := filepath.Abs(path)
		if err == nil {
			host, err = filepath.EvalSymlinks(host)
		}
		isListed := slices.ContainsFunc(places, func(p unnamed.Place) bool { return p.Path == host })
		if err == nil && !isListed && !HasFiles(host) {
			places = append(places, unnamed.Place{Path: host})
		}
	}
	return places
}

// HasFiles reports whether a path is anything but an empty folder or a new file system.
func HasFiles(path string) bool {
	entries, err := os.ReadDir(path)
	return err != nil || slices.ContainsFunc(entries, func(e os.DirEntry) bool { return e.Name() != logdir.LostFoundName && e.Name() != ".lock" })
}

// asTyped shortens the paths that lie below a PATH to the form in which the user has typed that.
func asTyped(paths []string, folders []unnamed.Folder) []unnamed.Folder {
	typed := TypedPaths(paths)
	for i := range folders {
		for _, path := range []*string{&folders[i].Path, &folders[i].LogDir} {
			if short, isBelow := typed(*path); isBelow && *path != "" {
				*path = short
			}
		}
	}
	return folders
}

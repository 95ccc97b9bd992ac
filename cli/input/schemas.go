package input

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"kafsck/cli/console"
	"kafsck/format/textfile"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/records/registry"
)

const maxSchemaFile = 256 << 20

// Schemas loads the schemas that --schemas names. Without the flag it reads every copy of _schemas in or next to paths,
// and the result may be empty.
func Schemas(ctx context.Context, a *console.App, named FileList, paths []string) (*registry.Registry, error) {
	r := registry.New()
	if len(named) == 0 {
		addSchemaTopics(ctx, a, r, schemaPlaces(a, paths), false, a.Complain)
		return r, ctx.Err()
	}
	for _, value := range named {
		for _, name := range expandPatterns(a, value) {
			if addSchemaTopics(ctx, a, r, []string{name}, true, a.Complain) {
				continue
			}
			if err := addSchemaFiles(a, r, name); err != nil {
				return nil, fmt.Errorf("--schemas: %w", err)
			}
		}
	}
	if r.Empty() && ctx.Err() == nil {
		return nil, fmt.Errorf("--schemas %s: %w, or a copy of %s-0", named.String(), registry.ErrNoSchema, registry.Topic)
	}
	return r, ctx.Err()
}

// SchemasOnDemand is Schemas without --schemas, for a search in which most records have none. The schemas are read when
// the first is needed, so complain may be called on any goroutine.
func SchemasOnDemand(ctx context.Context, a *console.App, paths []string, complain func(string, ...any)) *registry.Registry {
	return registry.OnDemand(func(r *registry.Registry) { addSchemaTopics(ctx, a, r, schemaPlaces(a, paths), false, complain) })
}

// schemaPlaces returns the directories to search for schemas: those among paths, and any _schemas-0
// directory next to a partition or segment among paths.
func schemaPlaces(a *console.App, paths []string) (places []string) {
	add := func(dir string) bool {
		info, err := a.Opener.Stat(dir)
		isDir := err == nil && info.IsDir()
		if isDir && !slices.Contains(places, dir) {
			places = append(places, dir)
		}
		return isDir
	}
	for _, path := range paths {
		if !add(path) {
			path = filepath.Dir(path)
		}
		add(filepath.Join(path, "..", registry.Topic+"-0"))
	}
	return places
}

// addSchemaTopics adds the schemas from each copy of the registry's topic below paths, and reports
// whether it found one. With anyName, a partition directory that is given directly is read whatever
// its name, because the topic's name is configurable.
func addSchemaTopics(ctx context.Context, a *console.App, r *registry.Registry, paths []string, anyName bool, complain func(string, ...any)) (found bool) {
	isRegistry := func(topic string, _ int32) bool { return topic == registry.Topic }
	c, _ := logdir.Discover(paths, logdir.Options{Opener: a.Opener, Wanted: isRegistry}) // the verb reports paths that it cannot read
	defer c.Close()
	for p := range c.AllPartitions() {
		if p.Topic != registry.Topic && !(anyName && p.LogDir.Partial) {
			continue
		}
		for _, s := range p.Segments {
			if s.Log == nil {
				continue
			}
			found = true
			if err := r.AddSegment(ctx, s.Log); err != nil && ctx.Err() == nil {
				complain("some schemas may be missing: %s: %s", s.Log.Path, err)
			}
		}
	}
	return found
}

func addSchemaFiles(a *console.App, r *registry.Registry, name string) error {
	files, err := sideFiles(a, name)
	if err != nil {
		return err
	}
	var ignored []string
	for _, f := range files {
		text, err := ReadText(a, f.name, maxSchemaFile)
		if _, isOtherForm := errors.AsType[*textfile.FormError](err); isOtherForm && f.inFolder && !registry.IsSchemaName(f.name) {
			ignored = append(ignored, f.name)
			continue
		}
		if err != nil {
			return err
		}
		if err := r.AddFile(filepath.ToSlash(f.name), text); errors.Is(err, registry.ErrNoSchema) && f.inFolder {
			ignored = append(ignored, f.name)
		} else if err != nil {
			return fmt.Errorf("%s: %w", f.name, err)
		}
	}
	if len(ignored) > 0 {
		a.Complain("--schemas: ignored files that hold no schema with an id: %s", words.Some(ignored, 5))
	}
	return nil
}

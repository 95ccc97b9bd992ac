package cli

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/pflag"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/internal/exit"
	"kafsck/internal/parse"
	"kafsck/logdir"
	"kafsck/records/registry"
)

const schemaHelp = `--value-format schema decodes Avro, Protobuf and JSON in Schema Registry framing,
with the schemas in the _schemas topic among the inputs, or those in --schemas.

`

func addSchemasFlag(flags *pflag.FlagSet, list *input.FileList) {
	flags.Var(list, "schemas", "take schemas from `DIR`: a copy of _schemas-0, files named ID.avsc, ID.proto or ID.json, or the registry's response to GET /schemas (repeatable)")
}

// browserSchemas are the browser's flags for decoding, and what they load.
type browserSchemas struct {
	format    string
	named     input.FileList
	registry  *registry.Registry
	dumpFlags []string
}

func (s *browserSchemas) addFlags(flags *pflag.FlagSet) {
	flags.StringVar(&s.format, "value-format", "auto", "`format` of keys and values: auto decodes Avro, Protobuf and JSON if the _schemas topic is among the inputs; schema requires schemas")
	addSchemasFlag(flags, &s.named)
}

func (s *browserSchemas) load(ctx context.Context, a *console.App, paths []string) (err error) {
	switch format := parse.Word(s.format); {
	case format != "auto" && format != "schema":
		return exit.Usagef("--value-format %s: want auto or schema", s.format)
	case format == "auto" && len(s.named) > 0:
		return exit.Usagef("--schemas has no effect without --value-format schema")
	case format == "auto":
		return nil
	}
	s.dumpFlags = []string{"--value-format", "schema"}
	for _, name := range s.named {
		s.dumpFlags = append(s.dumpFlags, "--schemas", name)
	}
	if s.registry, err = input.Schemas(ctx, a, s.named, paths); err == nil && s.registry.Empty() {
		return fmt.Errorf("found no %s topic; add --schemas with a copy of it or a folder of schemas", registry.Topic)
	}
	return err
}

// orFound returns the schemas that the flags loaded or, without any, those in the registry's topic
// among the inputs or beside a single partition. A record whose schema cannot be read says so in the browser.
func (s browserSchemas) orFound(ctx context.Context, quiet *console.App, c *logdir.Case) browserSchemas {
	if s.registry != nil {
		return s
	}
	found := registry.New()
	for p := range c.AllPartitions() {
		for _, segment := range p.Segments {
			if p.Topic == registry.Topic && segment.Log != nil {
				_ = found.AddSegment(ctx, segment.Log) // the analysis reports what cannot be read
			}
		}
	}
	isPartial := slices.ContainsFunc(c.LogDirs(), func(d *logdir.LogDir) bool { return d.Partial })
	if found.Empty() && isPartial {
		found, _ = input.Schemas(ctx, quiet, nil, c.Inputs) // Without --schemas, only an interruption is an error.
	}
	if found.Empty() {
		return s
	}
	return browserSchemas{registry: found, dumpFlags: []string{"--value-format", "schema"}}
}

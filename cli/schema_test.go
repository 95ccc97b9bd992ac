package cli

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/zeebo/xxh3"

	"kafsck/internal/fixture"
)

// The paths are absolute because some tests change directory.
var (
	schemaPath, _ = filepath.Abs("../docs/reference/schema.json")
	releaseDir, _ = filepath.Abs("../testdata/release")
)

type lazySchema = func() (*jsonschema.Schema, error)

var (
	publishedSchema = compileSchema(schemaPath, false)
	strictSchema    = compileSchema(schemaPath, true)
	releasedSchema  = compileSchema(filepath.Join(releaseDir, currentRelease.commit, "schema.json"), false)
)

// compileSchema compiles on first use. A strict schema rejects types and fields that it does not list.
func compileSchema(path string, strict bool) lazySchema {
	return sync.OnceValues(func() (*jsonschema.Schema, error) {
		file, err := os.Open(path)
		if err != nil {
			return nil, err
		}
		defer file.Close()
		doc, err := jsonschema.UnmarshalJSON(file)
		if err != nil {
			return nil, err
		}
		if root := doc.(map[string]any); strict {
			var types []any
			for name, line := range root["$defs"].(map[string]any) {
				types = append(types, name)
				forbidUnlisted(line)
			}
			root["properties"] = map[string]any{"type": map[string]any{"enum": types}}
		}
		compiler := jsonschema.NewCompiler()
		if err := compiler.AddResource(path, doc); err != nil {
			return nil, err
		}
		return compiler.Compile(path)
	})
}

func forbidUnlisted(schema any) {
	s, ok := schema.(map[string]any)
	if !ok {
		return
	}
	forbidUnlisted(s["items"])
	if fields, ok := s["properties"].(map[string]any); ok {
		s["additionalProperties"] = false
		s["patternProperties"] = map[string]any{"Text$": map[string]any{"type": "string"}} // integers beyond 2^53
		for _, field := range fields {
			forbidUnlisted(field)
		}
	}
}

// validLines has each validLine as a key. Many commands on one recording print the same lines.
var validLines sync.Map

type validLine struct {
	schema *jsonschema.Schema
	hash   xxh3.Uint128
}

func validateLines(output string, load lazySchema) error {
	schema, err := load()
	if err != nil {
		return err
	}
	for line := range strings.Lines(output) {
		key := validLine{schema, xxh3.HashString128(line)}
		if _, isValid := validLines.Load(key); isValid {
			continue
		}
		value, err := jsonschema.UnmarshalJSON(strings.NewReader(line))
		if err == nil {
			err = forTypeOf(value, schema).Validate(value)
		}
		if err != nil {
			return fmt.Errorf("%w\nin %.300s", err, line)
		}
		validLines.Store(key, nil)
	}
	return nil
}

// forTypeOf leaves out the branches of a schema that apply only to other types of line. Trying each of them takes
// longer than the rest of the validation.
func forTypeOf(line any, schema *jsonschema.Schema) *jsonschema.Schema {
	fields, _ := line.(map[string]any)
	name, ok := fields["type"].(string)
	if !ok {
		return schema
	}
	narrowed := *schema
	narrowed.AllOf = slices.DeleteFunc(slices.Clone(schema.AllOf), func(branch *jsonschema.Schema) bool {
		if branch.If == nil || branch.Else != nil {
			return false
		}
		condition := branch.If.Properties["type"]
		return condition != nil && condition.Const != nil && *condition.Const != name
	})
	return &narrowed
}

// validateReleased checks JSON output against the schema of the pinned release.
func validateReleased(output string) error {
	if err := validateLines(output, releasedSchema); err != nil {
		return fmt.Errorf("release %s: %w", currentRelease.commit, err)
	}
	return nil
}

// ValidateOutput checks JSON output against today's schema and that of the pinned release.
// The scripts pass it everything that their commands print.
func ValidateOutput(output string) error {
	if !strings.HasPrefix(output, `{"type":"kafsck"`) {
		return nil
	}
	return errors.Join(validateLines(output, publishedSchema), validateReleased(output))
}

// requireDocumented fails unless the reference lists every type and field of the output,
// and the output has lines of the given types.
func requireDocumented(t *testing.T, output string, types ...string) {
	t.Helper()
	if err := validateLines(output, strictSchema); err != nil {
		t.Errorf("%v\nDescribe new fields in tools/jsonref/descriptions.md and run make docs.", err)
	}
	for _, name := range append(types, "summary") {
		if !strings.Contains(output, `{"type":"`+name+`"`) {
			t.Errorf("no line of type %s", name)
		}
	}
}

func TestEveryFieldIsDocumented(t *testing.T) {
	if testing.Short() {
		t.Skip("other tests run these commands under the race detector")
	}
	t.Parallel()
	for _, name := range []string{"unclean-election/stage-a", "unclean-election/stage-b", "reassigned-dirs/stage-b", "divergence/stage-a"} {
		path := fixture.Unpack(t, name)
		recording, _, _ := strings.Cut(name, "/")
		verbs := []string{"", "ls", "diff", "loss", "epochs", "check " + filepath.Join(path, "nowhere")}
		if recording == "unclean-election" {
			verbs = append(verbs, "history", "groups", "txns", "predict start", "predict leader", "predict catchup",
				"repair plan", "salvage", "manifest", "dump --records --indexes", "export --lost", "export --redact")
		}
		for _, verb := range verbs {
			t.Run(name+" "+verb, func(t *testing.T) {
				_, out, _ := kafsck(append(strings.Fields(verb), "--json", path)...)
				requireDocumented(t, out)
				if err := validateReleased(out); err != nil {
					t.Error(err)
				}
			})
		}
	}
}

func TestSchemaRejectsWrongLines(t *testing.T) {
	for _, c := range []struct {
		line              string
		published, strict bool
	}{
		{`{"type":"error","path":"a","message":"b"}`, true, true},
		{`{"type":"error","path":"a","message":"b","new":1}`, true, false},
		{`{"type":"new"}`, true, false},
		{`{"type":"error","path":1,"message":"b"}`, false, false},
		{`{"type":"error","path":"a"}`, false, false},
	} {
		published, strict := validateLines(c.line, publishedSchema), validateLines(c.line, strictSchema)
		if (published == nil) != c.published || (strict == nil) != c.strict {
			t.Errorf("%s: published: %v; strict: %v", c.line, published, strict)
		}
	}
}

package registry

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"

	"kafsck/internal/lists"
)

// The schema types, as the registry names them.
const (
	formatAvro     = "AVRO"
	formatProtobuf = "PROTOBUF"
	formatJSON     = "JSON"
)

// Registry is a set of schemas. Once filled, it can decode on several goroutines.
type Registry struct {
	byID      map[int32][]*schema // an id has several schemas if the topic's replicas diverged, or if several contexts use it
	byGUID    map[string]*schema
	byVersion map[subjectVersion]*schema
	subjects  map[string]bool // the known subjects, without their context prefix
	files     []*schema       // source files, which refer to each other by import path or type name
	fill      func()          // see OnDemand
}

// New returns an empty registry.
func New() *Registry {
	return &Registry{byID: map[int32][]*schema{}, byGUID: map[string]*schema{}, byVersion: map[subjectVersion]*schema{}, subjects: map[string]bool{}, fill: func() {}}
}

// OnDemand returns a registry to which load adds the schemas when the first record needs one.
func OnDemand(load func(*Registry)) *Registry {
	r := New()
	r.fill = sync.OnceFunc(func() { load(r) })
	return r
}

// Empty reports whether no schema has an id.
func (r *Registry) Empty() bool { return len(r.byID) == 0 }

type subjectVersion struct {
	Subject string `json:"subject"`
	Version int32  `json:"version"`
}

// schema has the fields of a record of _schemas, which the REST API uses too.
type schema struct {
	subjectVersion
	ID         *int32      `json:"id"`
	GUID       string      `json:"guid"`
	MD5        []byte      `json:"md5"`
	Format     string      `json:"schemaType"`
	Text       string      `json:"schema"`
	References []reference `json:"references"`
	// Metadata and RuleSet are needed only to compute the GUID.
	Metadata json.RawMessage `json:"metadata"`
	RuleSet  json.RawMessage `json:"ruleSet"`

	path     string   // set if the schema came from a source file
	subjects []string // the subjects that it is registered under, without their context prefix
	decoder  func() (decoder, error)
}

type reference struct {
	Name string `json:"name"`
	subjectVersion
	// target is the schema that the reference pointed to when it was registered. Subject and
	// version alone are ambiguous, because a subject that is deleted and created again starts over
	// at version 1.
	target *schema
}

// decoder writes a payload as JSON and returns the name of its type.
type decoder func(out *output, payload []byte) (name string, err error)

// add adds a schema to the registry. Deleted schemas are added too, because old records still use
// them.
func (r *Registry) add(s *schema) {
	s.Format = cmp.Or(s.Format, formatAvro)
	if s.GUID == "" {
		s.GUID = s.computeGUID()
	}
	guid := s.GUID
	version := s.subjectVersion
	context, subject := splitContext(s.Subject)
	for ref := range lists.Pointers(s.References) {
		if own, _ := splitContext(ref.Subject); own == "" {
			ref.Subject = context + ref.Subject
		}
		ref.Subject = strings.TrimPrefix(ref.Subject, ":.:") // the default context
		ref.target = r.byVersion[ref.subjectVersion]
	}
	known := r.byID[*s.ID]
	if i := slices.IndexFunc(known, func(o *schema) bool { return o.GUID == guid || bytes.Equal(o.content(), s.content()) }); i >= 0 {
		s = known[i]
	} else {
		s.decoder = sync.OnceValues(func() (decoder, error) { return r.compile(s) })
		r.byID[*s.ID] = append(known, s)
	}
	r.byGUID[guid], r.subjects[subject] = s, true
	s.subjects = lists.AppendNew(s.subjects, subject)
	r.byVersion[version] = s
}

// splitContext separates the schema context from a subject. For example, it splits
// ":.eu:orders-value" after ":.eu:".
func splitContext(subject string) (context, rest string) {
	if inner, ok := strings.CutPrefix(subject, ":."); ok {
		if _, rest, ok := strings.Cut(inner, ":"); ok {
			return strings.TrimSuffix(subject, rest), rest
		}
	}
	return "", subject
}

// dependencies lists the direct and indirect references of s, each after its own dependencies. Like the registry, it
// uses only the first reference of each name, even if a later one asks for another version
// (AbstractSchemaProvider.resolveReferences).
func (r *Registry) dependencies(s *schema) ([]reference, error) {
	var list []reference
	seen := map[string]bool{}
	var visit func(s *schema) error
	visit = func(s *schema) error {
		for _, ref := range s.References {
			if seen[ref.Name] {
				continue
			}
			seen[ref.Name] = true
			if ref.target = cmp.Or(ref.target, r.byVersion[ref.subjectVersion]); ref.target == nil {
				return fmt.Errorf("it refers to version %d of subject %s, which was not found", ref.Version, ref.Subject)
			}
			if err := visit(ref.target); err != nil {
				return err
			}
			list = append(list, ref)
		}
		return nil
	}
	err := visit(s)
	return list, err
}

func (r *Registry) compile(s *schema) (decoder, error) {
	if s.Format == formatJSON {
		return decodeJSON, nil
	}
	refs, err := r.dependencies(s)
	switch {
	case err != nil:
		return nil, err
	case s.Format == formatAvro:
		return compileAvro(s, refs, r.files)
	case s.Format == formatProtobuf:
		return compileProtobuf(s, refs, r.files)
	}
	return nil, fmt.Errorf("the schema type %q is not supported", s.Format)
}

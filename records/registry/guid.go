package registry

import (
	"cmp"
	"crypto/md5"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"unicode/utf16"
)

// Schema Registry derives a schema's GUID from an MD5 over its text, references, metadata and
// rules. The records of _schemas contain those parts but not the GUID. The order of the parts comes
// from the updateHash methods of the registry's classes Schema, Metadata, RuleSet and Rule.

type schemaMetadata struct {
	Tags       map[string][]string
	Properties map[string]string
	Sensitive  []string
}

type schemaRuleSet struct {
	MigrationRules, DomainRules, EncodingRules []schemaRule
	EnableAt                                   string
}

type schemaRule struct {
	Name, Doc, Kind, Mode, Type string
	Tags                        []string
	Params                      map[string]string
	Expr, OnSuccess, OnFailure  string
	Disabled                    bool
}

// content returns the text and the references, which determine how the schema decodes a record.
func (s *schema) content() []byte {
	b := []byte(s.Text)
	for _, ref := range s.References {
		b = binary.BigEndian.AppendUint32(append(b, ref.Name+ref.Subject...), uint32(ref.Version))
	}
	return b
}

// computeGUID returns the GUID that the registry gives the schema.
func (s *schema) computeGUID() string {
	if len(s.MD5) == md5.Size {
		return formatUUID(s.MD5)
	}
	// Metadata or rules of an unexpected shape only make the GUID wrong. The id still finds the schema.
	var metadata *schemaMetadata
	var rules *schemaRuleSet
	_, _ = json.Unmarshal(s.Metadata, &metadata), json.Unmarshal(s.RuleSet, &rules)

	const present = 1 // distinguishes an empty part from a missing one
	b := s.content()
	if metadata != nil {
		b = metadata.appendTo(append(b, present))
	}
	if rules != nil {
		b = rules.appendTo(append(b, present))
	}
	sum := md5.Sum(b)
	return formatUUID(sum[:])
}

func (m *schemaMetadata) appendTo(b []byte) []byte {
	for _, path := range slices.SortedFunc(maps.Keys(m.Tags), compareAsJava) {
		b = appendSet(append(b, path...), m.Tags[path])
	}
	return appendSet(appendMap(b, m.Properties), m.Sensitive)
}

func (s *schemaRuleSet) appendTo(b []byte) []byte {
	for _, r := range slices.Concat(s.MigrationRules, s.DomainRules, s.EncodingRules) {
		b = append(b, r.Name+r.Doc+cmp.Or(r.Kind, "TRANSFORM")+cmp.Or(r.Mode, "WRITEREAD")+r.Type...)
		b = appendMap(appendSet(b, r.Tags), r.Params)
		if b = append(b, r.Expr+r.OnSuccess+r.OnFailure...); r.Disabled {
			b = append(b, 1)
		}
	}
	return append(b, s.EnableAt...)
}

func appendSet(b []byte, set []string) []byte {
	for _, s := range slices.Compact(slices.SortedFunc(slices.Values(set), compareAsJava)) {
		b = append(b, s...)
	}
	return b
}

func appendMap(b []byte, m map[string]string) []byte {
	for _, key := range slices.SortedFunc(maps.Keys(m), compareAsJava) {
		b = append(b, key+m[key]...)
	}
	return b
}

// compareAsJava orders strings by their UTF-16 code units.
func compareAsJava(a, b string) int {
	return slices.Compare(utf16.Encode([]rune(a)), utf16.Encode([]rune(b)))
}

func formatUUID(b []byte) string {
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

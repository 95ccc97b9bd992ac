package record

import (
	"cmp"
	"slices"
	"strings"

	"kafsck/format/kraft"
	"kafsck/internal/lazy"
	"kafsck/internal/lists"
	"kafsck/report/recordtext"
)

// Own is a record that Kafka wrote for itself, in the form that dump prints. To fit a row, the fields that say what
// the record is about come first and without their names: "OffsetCommit billing orders-6: offset 1021, …".
type Own struct {
	title   string
	subject []string
	fields  []recordtext.Field
	// names are the groups, topics, partitions and ids that the record is about.
	names []string
}

// IsOwn reports whether the log is the metadata log or belongs to one of Kafka's own topics.
func (d *Decoder) IsOwn() bool { return d.metadata || d.internal }

// IsMetadata reports whether the log is the metadata log.
func (d *Decoder) IsMetadata() bool { return d.metadata }

// IsNoOp reports whether a record of the metadata log only advances its end. A controller writes two a second.
func IsNoOp(r *Record) bool {
	m, err := kraft.DecodeRecord(r.Value)
	return err == nil && m.Type() == "NO_OP_RECORD"
}

// Own decodes one of Kafka's own records. It returns nil for any other record, and for one that cannot be decoded.
func (d *Decoder) Own(r *Record) *Own {
	if !d.IsOwn() || r.IsControl() {
		return nil
	}
	rec := d.Decode(r)
	decoded := rec.Decoded
	if decoded == nil || rec.Why != "" {
		return nil
	}
	decoded.Type = strings.TrimSuffix(decoded.Type, "_RECORD")
	quote := func(s string) string { return shorten([]byte(s), MaxCellText, true) }
	o := &Own{title: recordtext.Title(decoded), fields: recordtext.Fields(decoded.Value, quote)}
	key := recordtext.Fields(decoded.Key, quote)
	if len(key) == 0 && slices.ContainsFunc(o.fields, isPartition) { // metadata records name their partition in the value
		identifies := func(f recordtext.Field) bool { return isTopic(f) || isPartition(f) }
		key = lists.Without(o.fields, func(f recordtext.Field) bool { return !identifies(f) })
		o.fields = slices.DeleteFunc(o.fields, identifies)
	}
	o.setSubject(key, d.topicNames)
	for _, f := range o.fields {
		if decoded.Type != "TOPIC" { // a TOPIC record defines the id, so keep it
			nameTopics(f, d.topicNames)
		}
		if isTopic(f) || f.Name == "name" || f.Name == "resourceName" {
			o.names = append(o.names, f.Value[0])
		}
	}
	if decoded.Tombstone {
		o.subject = append(o.subject, "(deleted)")
	}
	return o
}

func isTopic(f recordtext.Field) bool     { return f.Name == "topic" || f.Name == "topicId" }
func isPartition(f recordtext.Field) bool { return f.Name == "partition" || f.Name == "partitionId" }

// setSubject lists the values of a key. A topic and a partition become one name, as in the name of a directory.
func (o *Own) setSubject(key []recordtext.Field, topicNames map[string]string) {
	partition := slices.IndexFunc(key, isPartition)
	hasTopic := slices.ContainsFunc(key, isTopic)
	for i, f := range key {
		nameTopics(f, topicNames)
		value := strings.Join(f.Value, " ")
		if i == partition && hasTopic {
			continue
		}
		o.names = append(o.names, strings.Trim(value, `"`))
		if isTopic(f) && partition >= 0 {
			value += "-" + key[partition].Value[0]
			o.names = append(o.names, value)
		}
		o.subject = append(o.subject, value)
	}
}

// topicID matches the text of a UUID as Kafka writes it.
var topicID = lazy.Regexp(`[\w-]{22}`)

// nameTopics replaces the ids of known topics by their names, also inside lists.
func nameTopics(f recordtext.Field, names map[string]string) {
	for i, word := range f.Value {
		f.Value[i] = topicID().ReplaceAllStringFunc(word, func(id string) string { return cmp.Or(names[id], id) })
	}
}

// String returns the record on one line, as raw text.
func (o *Own) String() string {
	head := strings.Join(append([]string{o.title}, o.subject...), " ")
	if len(o.subject) > 0 && len(o.fields) > 0 {
		head += ":"
	}
	return strings.Join(append([]string{head}, recordtext.Words(o.fields)...), " ")
}

// IsAbout reports whether a name is the record's group, topic, partition or transactional id, or its entire subject.
func (o *Own) IsAbout(name string) bool {
	return slices.Contains(o.names, name) || name == strings.Join(o.subject, " ")
}

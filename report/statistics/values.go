package statistics

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"time"

	"kafsck/batch"
	"kafsck/format/internaltopic"
	"kafsck/internal/visible"
	"kafsck/records/query"
	"kafsck/records/readable"
	"kafsck/records/registry"
	"kafsck/report/dumptext"
	"kafsck/report/jsonline"
)

// Style says how keys and values are shown.
type Style struct {
	Values dumptext.ValueFormat
	// Schemas decode the keys, unless that is nil.
	Schemas *registry.Registry
	// Full shows all groups, and shortens no key or value.
	Full bool
}

// shownBytes is how much the text shows of a key or value, so that its row fits a terminal.
const shownBytes = 40

func (st Style) limit() int {
	if st.Full {
		return 0
	}
	return shownBytes
}

// key returns a key of a topic as dump shows it. It is escaped.
func (st Style) key(topic string, stored []byte) string {
	own, isOwn := internaltopic.TopicOf(topic)
	if !isOwn {
		var schema *registry.Value
		if st.Schemas != nil {
			schema = st.Schemas.Decode(topic, &batch.Record{Key: stored}).Key
		}
		form := readable.Key(topic, stored, nil)
		return st.Values.ShowDecoded(stored, form.Needs(schema), form, st.limit())
	}
	decoded := own.Decode(stored, nil)
	if decoded.Err != nil || decoded.Name == "" || st.Values == dumptext.ValueRedacted {
		return st.Values.Show(stored, st.limit())
	}
	return dumptext.ValueAuto.Show(decoded.AppendKeyJSON(nil), 0) // Its end tells it from the others.
}

// group returns the value of a group for people. It is escaped. topic is "" unless all records have the same one.
func (st Style) group(by *query.Grouping, topic string, g query.Group) string {
	switch form := g.Form(); {
	case form == query.NoValue:
		return "null"
	case by.Text() == "key":
		return st.key(topic, g.Content())
	case by.Text() == "value":
		return st.Values.ShowDecoded(g.Content(), nil, readable.Of(topic, nil, g.Content()).Value, st.limit())
	case by.ShowsContent() && (form == query.AsBytes || form == query.AsJSON || st.Values == dumptext.ValueRedacted):
		return st.Values.Show(g.Content(), st.limit())
	case form == query.AsTime:
		return timeText(by, g.Millis())
	}
	return visible.Escape(string(g.Content()))
}

var periodLayouts = map[string]string{"day": time.DateOnly, "hour": "2006-01-02 15:04Z", "minute": "2006-01-02 15:04Z"}

func timeText(by *query.Grouping, ms int64) string {
	layout, isPeriod := periodLayouts[by.Text()]
	if !isPeriod {
		layout = "2006-01-02 15:04:05.000Z"
	}
	return time.UnixMilli(ms).UTC().Format(layout)
}

// datum is a key or the value of a group for programs, with the name of its format.
type datum struct{ text, format string }

// The formats whose text is JSON as it stands.
const (
	formatNull   = "null"
	formatScalar = "scalar"
)

// datumOf returns the whole of some bytes from a record. isText says whether the output can hold them as they are.
func (st Style) datumOf(b []byte, isText func([]byte) bool) datum {
	switch {
	case st.Values == dumptext.ValueRedacted:
		return datum{dumptext.Sha256Hex(b), "sha256"}
	case st.Values == dumptext.ValueBase64:
		return datum{base64.StdEncoding.EncodeToString(b), "base64"}
	case st.Values == dumptext.ValueHex || !isText(b):
		return datum{"0x" + hex.EncodeToString(b), "hex"}
	}
	return datum{string(b), "text"}
}

func (st Style) datumOfGroup(by *query.Grouping, g query.Group, isText func([]byte) bool) datum {
	if !by.ShowsContent() {
		st.Values = dumptext.ValueAuto
	}
	switch form := g.Form(); {
	case form == query.NoValue:
		return datum{"", formatNull}
	case st.Values == dumptext.ValueRedacted:
	case form == query.AsTime:
		if text, _ := jsonline.Timestamp(g.Millis()); text != nil {
			return datum{*text, "time"}
		}
		return datum{timeText(by, g.Millis()), "time"}
	case form == query.AsScalar && json.Valid(g.Content()): // A division can give infinity.
		return datum{string(g.Content()), formatScalar}
	case form == query.AsJSON && isText(g.Content()):
		return datum{string(g.Content()), "json"}
	}
	return st.datumOf(g.Content(), isText)
}

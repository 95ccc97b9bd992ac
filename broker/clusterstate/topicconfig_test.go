package clusterstate

import (
	"slices"
	"testing"

	"kafsck/format/kraft"
	"kafsck/internal/wire"
)

func set(offset int64, resourceType int8, resource, key, value string) kraft.ConfigChange {
	return kraft.ConfigChange{Offset: offset, ResourceType: resourceType, ResourceName: resource, Name: key, Value: &value}
}

func stateWith(changes ...kraft.ConfigChange) *State {
	return &State{Topics: map[wire.UUID]*kraft.Topic{{1}: {Name: "t"}}, Configs: changes, Controllers: []Controller{{Offset: 1, ID: 8}, {Offset: 50, ID: 9}}}
}

func file(name string, pairs ...string) Properties {
	p := Properties{File: name, Values: map[string]string{}}
	for i := 0; i < len(pairs); i += 2 {
		p.Values[pairs[i]] = pairs[i+1]
	}
	return p
}

func TestGet(t *testing.T) {
	layered := NewTopicConfig(stateWith(
		set(10, kraft.ResourceBroker, "", "log.retention.ms", "3"),
		set(20, kraft.ResourceBroker, "1", "log.retention.ms", "2"),
		set(30, kraft.ResourceTopic, "t", RetentionMs, "1"),
		kraft.ConfigChange{Offset: 40, ResourceType: kraft.ResourceTopic, ResourceName: "t", Name: RetentionMs},
	), []Properties{file("one", "node.id", "1", "log.retention.hours", "5", "log.retention.minutes", " 2 ")}, "t").OnBroker(1)
	static := func(files ...Properties) TopicConfig { return NewTopicConfig(stateWith(), files, "t") }
	hours := func(name, id, n string) Properties { return file(name, "node.id", id, "log.retention.hours", n) }
	controller := file("c", "node.id", "9", "process.roles", "controller", UncleanElection, "TRUE", "log.retention.hours", "1")

	type want struct {
		value   string
		origin  Origin
		key     string
		assumed bool
	}
	for name, c := range map[string]struct {
		config TopicConfig
		name   string
		want   want
	}{
		"override":                       {layered.At(30).With(map[string]string{RetentionMs: "0"}), RetentionMs, want{"0", Overridden, RetentionMs, false}},
		"topic":                          {layered.At(30), RetentionMs, want{"1", TopicLevel, RetentionMs, false}},
		"broker, after a deletion":       {layered, RetentionMs, want{"2", BrokerLevel, "log.retention.ms", false}},
		"cluster, on another broker":     {layered.OnBroker(2), RetentionMs, want{"3", ClusterLevel, "log.retention.ms", false}},
		"minutes before hours":           {layered.At(9), RetentionMs, want{"120000", ServerProperties, "log.retention.minutes", false}},
		"default, with the file":         {layered, SegmentMs, want{oneWeekMs, KafkaDefault, SegmentMs, false}},
		"default, without a file":        {static(), SegmentMs, want{oneWeekMs, KafkaDefault, SegmentMs, true}},
		"no file can set it":             {static(), RemoteStorageEnable, want{"false", KafkaDefault, RemoteStorageEnable, false}},
		"negative hours":                 {static(hours("a", "1", "-5")), RetentionMs, want{"-1", ServerProperties, "log.retention.hours", false}},
		"hours overflow":                 {static(hours("a", "1", maxLong)), RetentionMs, want{maxLong, ServerProperties, "log.retention.hours", false}},
		"own file among several":         {static(hours("a", "1", "1"), hours("b", "2", "2")).OnBroker(2), RetentionMs, want{"7200000", ServerProperties, "log.retention.hours", false}},
		"another broker's file":          {static(hours("a", "1", "1")).OnBroker(2), RetentionMs, want{"3600000", ServerProperties, "log.retention.hours", true}},
		"a template":                     {static(hours("a", "", "1")).OnBroker(2), RetentionMs, want{"3600000", ServerProperties, "log.retention.hours", false}},
		"files disagree":                 {static(hours("a", "1", "1"), hours("b", "2", "2")), RetentionMs, want{"3600000", ServerProperties, "log.retention.hours", true}},
		"controller's file, on a broker": {static(controller).OnBroker(1), RetentionMs, want{oneWeekMs, KafkaDefault, RetentionMs, true}},
		"controller's file":              {static(controller).OnController(), UncleanElection, want{"true", ServerProperties, UncleanElection, false}},
		"an earlier controller":          {static(controller).OnController().At(49), UncleanElection, want{"true", ServerProperties, UncleanElection, true}},
		"local limit follows the total":  {layered, LocalRetentionMs, want{"2", BrokerLevel, "log.retention.ms", false}},
		"local limit":                    {static(file("a", "log.local.retention.ms", "7")), LocalRetentionMs, want{"7", ServerProperties, "log.local.retention.ms", false}},
		"broker setting":                 {static(file("a", "log.cleaner.enable", "False")), "log.cleaner.enable", want{"false", ServerProperties, "log.cleaner.enable", false}},
		"setting outside the table":      {static(file("a", "log.dirs", "/d")), "log.dirs", want{"/d", ServerProperties, "log.dirs", false}},
		"no state":                       {NewTopicConfig(nil, []Properties{hours("a", "1", "1")}, "t").OnBroker(1), RetentionMs, want{"3600000", ServerProperties, "log.retention.hours", true}},
		"unknown topic":                  {NewTopicConfig(stateWith(), nil, "u"), RemoteStorageEnable, want{"false", KafkaDefault, RemoteStorageEnable, true}},
		"internal topic without state":   {NewTopicConfig(nil, []Properties{file("a", "log.cleanup.policy", "delete")}, "__consumer_offsets"), CleanupPolicy, want{"compact", KafkaDefault, CleanupPolicy, true}},
	} {
		s := c.config.Get(c.name)
		if got := (want{s.Value, s.Origin, s.Key, s.Assumed}); got != c.want || s.Name != c.name {
			t.Errorf("%s: got %+v, want %+v", name, s, c.want)
		}
	}
}

func TestInvalidValueIsSkippedAndNamed(t *testing.T) {
	s := NewTopicConfig(stateWith(), []Properties{file("a", "log.retention.ms", "7d", "log.retention.hours", "1")}, "t").Get(RetentionMs)
	if s.Int() != 3_600_000 || s.Invalid != "log.retention.ms=7d" || s.File != "a" {
		t.Errorf("got %+v", s)
	}
}

func TestDefaultsAreValid(t *testing.T) {
	for name, def := range definitions {
		if value, ok := def.parse(name, def.defaultValue); def.defaultValue != "" && (!ok || value != def.defaultValue) {
			t.Errorf("%s: the default %q parses as %q, %v", name, def.defaultValue, value, ok)
		}
	}
}

func TestValidate(t *testing.T) {
	for _, c := range []struct {
		name, value string
		valid       bool
	}{
		{RetentionMs, "-1", true}, {CleanupPolicy, "compact, delete", true}, {CleanupPolicy, "", true}, {MinCleanableRatio, "0.01", true},
		{RetentionMs, "1h", false}, {CleanupPolicy, "compacted", false}, {MinCleanableRatio, "NaN", false}, {RemoteStorageEnable, "yes", false},
		{"log.retention.hours", "1", false}, {"log.cleaner.enable", "true", false}, {"retention", "1", false},
	} {
		if err := Validate(c.name, c.value); (err == nil) != c.valid {
			t.Errorf("%s=%s: %v", c.name, c.value, err)
		}
	}
}

func TestSourceWordsPositions(t *testing.T) {
	other := Source{Name: "log.1", Numbering: Numbering{Unit: "zxid", Hex: true}}
	for got, want := range map[string]string{
		Source{}.Position(12): "metadata offset 12", Source{}.Positions(12, 20): "metadata offsets 12–19", Source{}.Positions(3, 4): "metadata offset 3",
		other.Cite(255): "log.1, zxid 0xff", other.Positions(16, 18): "zxids 0x10–0x11",
	} {
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestConfigsForLeavesOutOtherTopics(t *testing.T) {
	state := stateWith(
		set(10, kraft.ResourceTopic, "t", MinISR, "1"),
		set(20, kraft.ResourceBroker, "", MinISR, "2"),
		set(30, kraft.ResourceTopic, "other", MinISR, "3"),
		set(40, kraft.ResourceTopic, "t", RetentionMs, "4"),
	)
	var offsets []int64
	for _, c := range state.ConfigsFor("t") {
		offsets = append(offsets, c.Offset)
	}
	if !slices.Equal(offsets, []int64{10, 20, 40}) {
		t.Errorf("the changes are at %v", offsets)
	}
}

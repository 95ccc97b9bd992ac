package conformance

import (
	"bytes"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"kafsck/format/restorecall"
)

// notFromThisCluster has the fields of a survey that lab/survey.py cannot bring about, each with what it takes.
var notFromThisCluster = map[string]string{
	"Survey.Silent":          "a broker that hangs",
	"Survey.Addresses":       "a broker that hangs",
	"Survey.MayHideTopics":   "a refused request",
	"Survey.UsesZooKeeper":   "ZooKeeper",
	"Partition.IsELRUnknown": "a refused request",
	"Partition.Failure":      "a refused request",
	"Settings.IsTiered":      "remote storage",
	"Log.LacksOldest":        "65 elections",
}

// TestLiveSurvey runs lab/survey.py. A field that a real broker has never filled may be empty because its request fails.
func TestLiveSurvey(t *testing.T) {
	t.Parallel()
	folder := runInLab(t, "survey.py $BIN/kafsck-restore $JARS $WORK $PORT")
	answers, err := os.ReadFile(filepath.Join(folder, "answers.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	hasArrived := map[string]bool{}
	for line := range bytes.Lines(answers) {
		var survey restorecall.Survey
		if err := json.Unmarshal(line, &survey); err != nil {
			t.Fatal(err)
		}
		noteFields(reflect.ValueOf(survey), hasArrived)
	}
	for _, field := range slices.Sorted(maps.Keys(hasArrived)) {
		if !hasArrived[field] && notFromThisCluster[field] == "" {
			t.Errorf("no answer has %s; bring it about in lab/survey.py", field)
		}
	}
}

// noteFields enters each field of the structs in a value, and whether it has ever been set.
func noteFields(v reflect.Value, isSet map[string]bool) {
	switch v.Kind() {
	case reflect.Pointer:
		noteFields(v.Elem(), isSet)
	case reflect.Slice, reflect.Map:
		for _, element := range v.Seq2() {
			noteFields(element, isSet)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			name := v.Type().Name() + "." + v.Type().Field(i).Name
			isSet[name] = isSet[name] || !v.Field(i).IsZero()
			noteFields(v.Field(i), isSet)
		}
	}
}

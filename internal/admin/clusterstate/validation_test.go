package clusterstate

import (
	"os"
	"strings"
	"testing"

	"kafsck/broker"
)

// The first line of settings.txt lists values. A paragraph for each release says which of them Kafka's own
// definition of each setting accepts; see conformance/testdata/settings.
func TestTableAgreesWithEachRelease(t *testing.T) {
	record, err := os.ReadFile("testdata/settings.txt")
	if err != nil {
		t.Fatal(err)
	}
	paragraphs := strings.Split(strings.TrimSpace(string(record)), "\n\n")
	values := strings.Split(paragraphs[0], "|")
	for _, paragraph := range paragraphs[1:] {
		lines := strings.Split(paragraph, "\n")
		v, err := broker.ParseVersion(strings.TrimPrefix(lines[0], "release "))
		if err != nil {
			t.Fatal(err)
		}
		accepts := map[string]string{}
		for _, line := range lines[1:] {
			name, marks, _ := strings.Cut(line, " ")
			if accepts[name] = marks; !Knows(v, name) {
				t.Errorf("Kafka %s has %s", v, name)
			}
		}
		for name := range definitions {
			marks, known := accepts[name]
			if !known && Knows(v, name) {
				t.Errorf("Kafka %s does not have %s", v, name)
			}
			if !known || name == "message.format.version" { // the table does not list its values
				continue
			}
			for i, value := range values {
				if refusal := Refusal(v, name, value); (refusal == "") != (marks[i] == '+') {
					t.Errorf("Kafka %s, %s=%q: Kafka says %c, the table %q", v, name, value, marks[i], refusal)
				}
				if fitted, keep := Fit(v, name, value); keep && Refusal(v, name, fitted)+Refusal(broker.Latest, name, fitted) != "" {
					t.Errorf("Kafka %s, %s=%q becomes %q", v, name, value, fitted)
				}
			}
		}
	}
}

func TestFitRaisesOrDrops(t *testing.T) {
	for setting, want := range map[string]string{
		"segment.bytes=4096": "1048576", "segment.bytes=2000000": "2000000", "segment.bytes=many": "", "flush.messages=0": "1",
		"message.format.version=2.8": "", "remote.copy.lag.ms=5": "", "vendor.setting=on": "on",
	} {
		name, value, _ := strings.Cut(setting, "=")
		if got, keep := Fit(broker.Version{Major: 3, Minor: 9}, name, value); got != want || keep != (want != "") {
			t.Errorf("%s becomes %q, kept %v", setting, got, keep)
		}
	}
}

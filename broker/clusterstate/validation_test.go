package clusterstate

import (
	"os"
	"strings"
	"testing"

	"kafsck/broker"
)

// readRecord reads what Kafka's own classes accept; see conformance/testdata/settings. The first line lists values.
// A paragraph for each release then has a line for each setting, with + or - for each value.
func readRecord(t *testing.T, name string) (values []string, releases map[broker.Version]map[string]string) {
	record, err := os.ReadFile("testdata/" + name)
	if err != nil {
		t.Fatal(err)
	}
	paragraphs := strings.Split(strings.TrimSpace(string(record)), "\n\n")
	releases = map[broker.Version]map[string]string{}
	for _, paragraph := range paragraphs[1:] {
		lines := strings.Split(paragraph, "\n")
		v, err := broker.ParseVersion(strings.TrimPrefix(lines[0], "release "))
		if err != nil {
			t.Fatal(err)
		}
		releases[v] = map[string]string{}
		for _, line := range lines[1:] {
			name, marks, _ := strings.Cut(line, " ")
			releases[v][name] = marks
		}
	}
	return strings.Split(paragraphs[0], "|"), releases
}

func TestBrokerKeysAgreeWithEachRelease(t *testing.T) {
	values, releases := readRecord(t, "broker-keys.txt")
	for v, accepts := range releases {
		for key, marks := range accepts {
			for i, value := range values {
				if refusal := BrokerRefusal(v, map[string]string{key: value}, key); (refusal == "") != (marks[i] == '+') {
					t.Errorf("Kafka %s, %s=%q: Kafka says %c, the table %q", v, key, value, marks[i], refusal)
				}
			}
		}
	}
}

func TestValuesWithWhichNoReleaseStarts(t *testing.T) {
	for line, refused := range map[string]bool{
		"log.retention.hours=7d": true, "log.retention.hours=9999999999": true, "log.retention.ms=0": true, "log.segment.bytes=1g": true,
		"log.cleanup.policy=compact;delete": true, "log.cleaner.min.cleanable.ratio=0,5": true, "log.local.retention.ms=x": true,
		"log.segment.bytes=4096":                   false, // releases before 4.0 start
		"log.roll.hours=1":                         false,
		"unclean.leader.election.enable=TRUE # dr": true,
		"log.retention.minutes=0":                  true,
		"log.retention.hours=0":                    false, // log.retention.minutes overrides it
		"vendor.setting=x":                         false,
	} {
		key, value, _ := strings.Cut(line, "=")
		file := map[string]string{"log.retention.minutes": "5"}
		file[key] = value
		if want := NeverStarts(file, key); (want != "") != refused {
			t.Errorf("%s: %q", line, want)
		}
	}
}

func TestTableAgreesWithEachRelease(t *testing.T) {
	values, releases := readRecord(t, "settings.txt")
	for v, accepts := range releases {
		for name := range accepts {
			if !Knows(v, name) {
				t.Errorf("Kafka %s has %s", v, name)
			}
		}
		for name := range definitions {
			marks, known := accepts[name]
			if !known && Knows(v, name) {
				t.Errorf("Kafka %s does not have %s", v, name)
			}
			if !known {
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

// Patch releases of 4.2 and 4.3 enforce this limit, although the first ones do not know it.
func TestARebuildKeepsTheLimitBeforeCompression(t *testing.T) {
	for minor, want := range map[int]bool{1: false, 2: true, 3: true, 4: true} {
		if _, keep := Fit(broker.Version{Major: 4, Minor: minor}, maxDecompressedBytes, "50000"); keep != want {
			t.Errorf("4.%d: %v", minor, keep)
		}
	}
}

//go:build broker

package conformance

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// TestTopicSettingsOfEachRelease checks the record of Kafka's definitions, against which package clusterstate tests
// its table. The releases are those whose jars run.sh has fetched.
func TestTopicSettingsOfEachRelease(t *testing.T) {
	record, err := os.ReadFile("../broker/clusterstate/testdata/settings.txt")
	if err != nil {
		t.Fatal(err)
	}
	values, _, _ := strings.Cut(string(record), "\n")
	for release, libs := range map[string]string{"2.8.2": "lab-2.8.2", "3.5.2": "lab-3.5.2", "3.7.2": "lab-3.7.2", "3.9.1": "lab-3.9.1", "4.3.1": "lab-4.3.1", "4.4.0": "lab"} {
		args := append([]string{"-cp", "target/" + libs + "/*", "testdata/settings/ProbeSettings.java"}, strings.Split(values, "|")...)
		out, err := exec.Command("java", args...).Output()
		if err != nil {
			t.Fatalf("%s: %v", release, err)
		}
		want := "release " + release + "\n"
		for line := range strings.Lines(string(out)) {
			if setting, ok := strings.CutPrefix(line, "setting "); ok {
				want += setting
			}
		}
		if !strings.Contains(string(record), want+"\n") {
			t.Errorf("the record lacks this paragraph:\n%s", want)
		}
	}
}

// TestBrokerKeysOfEachRelease does the same for the keys of server.properties.
func TestBrokerKeysOfEachRelease(t *testing.T) {
	record, err := os.ReadFile("../broker/clusterstate/testdata/broker-keys.txt")
	if err != nil {
		t.Fatal(err)
	}
	values, _, _ := strings.Cut(string(record), "\n")
	for release, libs := range map[string]string{"3.9.1": "lab-3.9.1", "4.4.0": "lab"} {
		_, rest, found := strings.Cut(string(record), "release "+release+"\n")
		paragraph, _, _ := strings.Cut(rest, "\n\n")
		var keys []string
		for line := range strings.Lines(paragraph) {
			keys = append(keys, strings.Fields(line)[0])
		}
		args := append([]string{"-cp", "target/" + libs + "/*", "testdata/settings/ProbeBroker.java", strings.Join(keys, ",")}, strings.Split(values, "|")...)
		out, err := exec.Command("java", args...).Output()
		if err != nil || !found {
			t.Fatalf("%s: in the record %v, %v", release, found, err)
		}
		for line := range strings.SplitSeq(paragraph, "\n") {
			if !strings.Contains(string(out), "broker "+line+"\n") {
				t.Errorf("Kafka %s does not confirm %s", release, line)
			}
		}
	}
}

package releases

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// places are the files with facts of a release that no table can derive. Each names the release that it was last compared
// with, in the words of mark.
var places = []struct{ file, mark, work string }{
	{"format/kraft/tables.go", "those of Kafka %s.", "add the new metadata records, versions and tags"},
	{"format/internaltopic/doc.go", "Kafka %s.", "add the new records of Kafka's own topics to the tables of this package"},
	{"broker/clusterstate/definitions.go", "of Kafka 2.4 to %s.", "add the new topic settings and their limits"},
	{"broker/doc.go", "up to Kafka %s,", "compare the model with LogLoader, and add a release that loads differently to loadChanges"},
	{"incident/controller/controller.go", "of Kafka 3.9 to %s.", "compare the model of elections with the controller"},
	{"cli/dumpcompat/doc.go", "or %s.", "compare the output with kafka-dump-log"},
	{"conformance/pom.xml", "<kafka.version>%s.", "compare with the new classes"},
	{"conformance/lab/pom.xml", "<kafka.version>%s.", "run the new brokers"},
	{"conformance/lab/drill/drawing.py", `NEWEST = "%s"`, "run the drill on the new brokers"},
	{"docs/reference/limits.md", "after %s is judged", "state what was tested"},
	{"README.md", "Kafka 0.9 to %s,", "state the new range"},
}

func placesLeft(t *testing.T, newest Release) (left []string) {
	for _, p := range places {
		text, err := os.ReadFile(filepath.Join("../..", p.file))
		if err != nil {
			t.Fatal(err)
		}
		if mark := fmt.Sprintf(p.mark, newest); !strings.Contains(string(text), mark) {
			left = append(left, fmt.Sprintf("%s: %s, and then write %q there", p.file, p.work, mark))
		}
	}
	return left
}

func TestEveryPlaceKnowsTheNewestRelease(t *testing.T) {
	for _, place := range placesLeft(t, Newest) {
		t.Error(place)
	}
}

func TestAnInventedReleaseNamesEveryPlace(t *testing.T) {
	if left := placesLeft(t, Release{Major: Newest.Major, Minor: Newest.Minor + 1}); len(left) != len(places) {
		t.Errorf("only these places are named: %q", left)
	}
}

func TestLevelsFollowEachOther(t *testing.T) {
	next := int16(4)
	for _, r := range All {
		if r.FirstLevel == 0 {
			continue
		}
		first, _ := First(r.DefaultLevel)
		if r.FirstLevel != next || first.String() != r.String() {
			t.Errorf("Kafka %s has the levels %d to %d, but the first has to be %d", r, r.FirstLevel, r.DefaultLevel, next)
		}
		next = r.DefaultLevel + 1
	}
	if Newest.DefaultLevel != NewestLevel {
		t.Errorf("NewestLevel has to be %d, the level of Kafka %s", Newest.DefaultLevel, Newest)
	}
}

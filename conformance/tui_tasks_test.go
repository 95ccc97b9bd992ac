package conformance

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// testTasks does what a new user comes for, on the busy incident at 80×24. It presses only keys that
// the bottom line offers, apart from the down arrow, and at most six of them besides typed text.
func (lab *browserLab) testTasks(t *testing.T) {
	const topic = "orders"
	acknowledged := lab.acknowledged(t, topic)
	for name, task := range map[string]func(*testing.T, *terminal){
		"find a key": func(t *testing.T, x *terminal) {
			x.follow("find key").typeText("k52")
			s := x.press("Enter").settled("records with key k52 in topic orders.")
			found := x.finds(s, `(?s)── offset (\d+) of (orders-\d+) .*\nkey: (\S+)\nvalue: (\S+)`)
			if found[2] != "k52" || !acknowledged[[3]string{found[1], found[0], found[3]}] {
				t.Errorf("no producer wrote this record with key k52:\n%s", s)
			}
		},
		"read a lost record": func(t *testing.T, x *terminal) {
			s := x.follow("lost records").settled("The leader lacks this record")
			found := x.finds(s, `(?s)── offset (\d+) of (orders-\d+) .*\nvalue: (\S+)`)
			if !acknowledged[[3]string{found[1], found[0], found[2]}] {
				t.Errorf("no producer wrote this record:\n%s", s)
			}
		},
		"compare it with the leader's": func(t *testing.T, x *terminal) {
			x.follow("lost records").settled("The leader lacks this record")
			s := x.press("Down").settled("offset 655 of")
			lost := x.finds(s, `(?s)── offset (\d+) of (orders-\d+) .*\nvalue: (\S+)`)
			s = x.follow("compare").settled("broker 5 (leader)", "offset "+lost[0]+": different")
			values := x.finds(s, `value: (\S+) +│ value: (\S+)`)
			if values[0] != lost[2] || values[1] == lost[2] || !acknowledged[[3]string{lost[1], lost[0], values[1]}] {
				t.Errorf("the right side is not the other record that was acknowledged at this offset:\n%s", s)
			}
		},
		"save the lost range": func(t *testing.T, x *terminal) {
			want := x.finds(x.follow("lost records").settled("The leader lacks this record"), `lack at least ([\d,]+) committed records`)[0]
			name := x.finds(x.follow("save").sees("enter saves"), `^save as: (\S+)`)[0]
			x.press("Enter").sees("Saved " + name)
			text, err := os.ReadFile(filepath.Join(lab.data, name))
			if err != nil {
				t.Fatal(err)
			}
			saved := 0
			for line := range strings.Lines(string(text)) {
				var r struct{ Type, Partition, Mark string }
				if err := json.Unmarshal([]byte(line), &r); err != nil {
					t.Fatal(err)
				}
				if r.Type == "record" && r.Mark != "" && strings.HasPrefix(r.Partition, topic+"-") {
					saved++
				}
			}
			if fmt.Sprint(saved) != strings.ReplaceAll(want, ",", "") {
				t.Errorf("%d records were saved, and the list has %s", saved, want)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			x := lab.open(t, 80, 24, "busy/incident").atMost(6)
			x.judged("DO NOT START brokers 1 and 3 yet")
			x.press("Down").sees("›L " + topic + " ")
			task(t, x)
		})
	}
}

// follow presses the key that the bottom line shows before a label.
func (x *terminal) follow(label string) *terminal {
	x.t.Helper()
	hint := regexp.MustCompile(`(?m)(?:^|  )(\S) ` + regexp.QuoteMeta(label) + `(?:  .*)?\z`)
	return x.press(hint.FindStringSubmatch(x.until("a key for "+label, hint.MatchString))[1])
}

// typeText types without counting the keys.
func (x *terminal) typeText(text string) { x.tmux("send-keys", "-l", text) }

// settled is sees for a screen that has finished reading, and so shows its keys.
func (x *terminal) settled(texts ...string) string {
	x.t.Helper()
	return x.sees(append(texts, "? help")...)
}

// acknowledged returns the partition, offset and value of each record of a topic that the producers
// of the busy recording had acknowledged.
func (lab *browserLab) acknowledged(t *testing.T, topic string) map[[3]string]bool {
	file, err := os.Open(filepath.Join(lab.data, "busy", "acks.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	records := map[[3]string]bool{}
	for lines := bufio.NewScanner(file); lines.Scan(); {
		var ack struct {
			Topic, Value string
			Partition    int
			Offset       *int64
		}
		if err := json.Unmarshal(lines.Bytes(), &ack); err != nil {
			t.Fatal(err)
		}
		if ack.Topic == topic && ack.Offset != nil {
			records[[3]string{fmt.Sprintf("%s-%d", topic, ack.Partition), fmt.Sprint(*ack.Offset), ack.Value}] = true
		}
	}
	return records
}

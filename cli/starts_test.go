package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	start "kafsck/internal/decision"
	"kafsck/internal/fixture"
)

// startAnswer is what one command says about the start of a single node.
type startAnswer []struct {
	Type, Kind, Command string
	Later, Optional     bool
	Condition           struct{ Kind string }
	Decisions           []start.Start
}

func askAboutStart(t *testing.T, args ...string) (answer startAnswer) {
	t.Helper()
	_, out, _ := kafsck(append(args, "--json")...)
	must(t, json.Unmarshal([]byte("["+strings.ReplaceAll(strings.TrimSpace(out), "\n", ",")+"]"), &answer))
	var decided []start.Start
	for _, line := range answer {
		decided = append(decided, line.Decisions...)
	}
	mayStart := slices.ContainsFunc(decided, func(d start.Start) bool { return d.Answer != start.StayStopped })
	if mayStart != answer.has("start", "") {
		t.Errorf("the steps of %q differ from their decisions %+v", args, decided)
	}
	return answer
}

// has reports whether a step that can be taken now has a kind, and some text in its command.
func (a startAnswer) has(kind, text string) bool {
	for _, s := range a {
		isDue := s.Type == "step" && !s.Later
		if isDue && s.Kind == kind && strings.Contains(s.Command, text) {
			return true
		}
	}
	return false
}

// olderSegments returns the bytes of a log before its newest segment, which a start does not fetch again.
func olderSegments(t *testing.T, dir string) (older, all []byte) {
	files, err := filepath.Glob(filepath.Join(dir, "*.log"))
	must(t, err)
	for _, file := range files {
		content, err := os.ReadFile(file)
		must(t, err)
		older = all
		all = slices.Concat(all, content)
	}
	return older, all
}

// TestAllCommandsAgreeOnAStart damages each kind of file in each way, and takes the printed repair.
func TestAllCommandsAgreeOnAStart(t *testing.T) {
	type file struct {
		pattern string
		n       int
	}
	files := []file{{"meta.properties", 0}, {"__cluster_metadata-0/quorum-state", 0}, {"__cluster_metadata-0/*.log", -1},
		{"replication-offset-checkpoint", 0}, {"recovery-point-offset-checkpoint", 0}, {"log-start-offset-checkpoint", 0},
		{"orders-0/leader-epoch-checkpoint", 0}, {"orders-0/partition.metadata", 0}, {"orders-0/*.snapshot", -1}, {"orders-0/*.timeindex", -1},
		{"orders-0/*.index", 0}, {"orders-0/*.log", 0}, {"orders-0/*.log", 1}, {"orders-0/*.log", -1}}
	damages := []struct {
		name   string
		change func([]byte) []byte
	}{{"remove", nil}, {"empty", func([]byte) []byte { return nil }}, {"zero", allZeros}, {"halve", firstHalf}, {"junk", func([]byte) []byte { return []byte("junk") }}}
	count := 0
	for _, recording := range []string{"one-broker/killed/broker-2", "one-broker/single"} {
		for _, f := range files {
			for _, damage := range damages {
				if count++; count%fixture.Size(21, 1) != 0 {
					continue
				}
				t.Run(fmt.Sprint(recording, "/", damage.name, " ", f), func(t *testing.T) {
					t.Parallel()
					dir := fixture.Unpack(t, recording)
					intact, _ := olderSegments(t, filepath.Join(dir, "orders-0"))
					if damage.change != nil {
						editing(f.pattern, f.n, damage.change)(t, dir)
					} else {
						matches := glob(t, dir, f.pattern)
						must(t, os.Remove(matches[(f.n+len(matches))%len(matches)]))
					}
					isReplicated := !strings.HasSuffix(recording, "single")
					verdict := checkAgreement(t, dir, isReplicated)
					if isReplicated {
						checkWayBack(t, verdict, dir, intact, f.pattern == "meta.properties")
					}
				})
			}
		}
	}
}

func TestPredictStartGivesNoAllClearAgainstTheSteps(t *testing.T) {
	dir := fixture.Unpack(t, "one-broker/killed")
	for _, file := range glob(t, dir, "broker-1/orders-0/00000000000000000000.*") {
		must(t, os.Remove(file))
	}
	expectProse(t, "predict start --stopped", dir, 2, "^DO NOT START", "LOADS", "!loses no record")
}

func TestAPlanThatTheStepsSkipSaysSo(t *testing.T) {
	dir := fixture.Unpack(t, "recovery-power-loss/power/broker-2")
	expectProse(t, "repair plan", dir, 1, "^NO REPAIR NEEDED the steps below", "Start broker 2")
}

func TestTheOnlyReplicaLacksItsOldestSegments(t *testing.T) {
	dir := fixture.Unpack(t, "one-broker/single")
	for _, file := range glob(t, dir, "orders-0/00000000000000000000.*") {
		must(t, os.Remove(file))
	}
	expectProse(t, "verdict", dir, 2, "!removed, but not by Kafka") // it may be a copy of only the newest files, and the node has crashed
	must(t, os.WriteFile(filepath.Join(dir, ".lock"), nil, 0o644))
	expectProse(t, "verdict", dir, 3, "removed, but not by Kafka")
}

// checkAgreement returns the verdict after the repair that it asks for.
func checkAgreement(t *testing.T, dir string, isReplicated bool) startAnswer {
	id := map[bool]string{true: "2", false: "1"}[isReplicated]
	node := []string{"--broker", id + "=" + dir, dir}
	ask := func(verb ...string) startAnswer {
		if isInPlace := verb[0] == "repair" && verb[1] != "plan"; !isInPlace {
			verb = append(verb, "--down", id)
		}
		return askAboutStart(t, slices.Concat(verb, node)...)
	}
	verdict := ask("verdict")
	for _, verb := range [][]string{{"predict", "start"}, {"repair", "plan"}, {"repair", "--dry-run"}} {
		if ask(verb...).has("start", "") && !verdict.has("start", "") {
			t.Errorf("%q offers the start, and the verdict does not", verb)
		}
	}
	if !verdict.has("plan", "") {
		return verdict
	}
	repaired := ask("repair", "--yes")
	verdict = ask("verdict")
	if repaired.has("start", "") && !verdict.has("start", "") {
		t.Error("the repair offers the start, and the verdict on its result does not")
	}
	if verdict.has("plan", "") && !repaired.has("repair", "--confirm") {
		t.Error("the verdict asks for the repair again")
	}
	return verdict
}

// checkWayBack checks the steps for a broker whose two other replicas were in sync.
func checkWayBack(t *testing.T, verdict startAnswer, dir string, intact []byte, needsPerson bool) {
	if verdict.has("add-input", "") || verdict.has("copy", "") {
		t.Error("the steps ask for the files of other nodes")
	}
	if !verdict.has("start", "") && !needsPerson {
		t.Error("the steps do not reach a start")
	}
	_, log := olderSegments(t, filepath.Join(dir, "orders-0"))
	hasHole := !bytes.HasPrefix(log, intact) && !bytes.HasPrefix(intact, log)
	if hasHole && verdict.has("start", "") && !verdict.has("manual", "mv -- orders-0") {
		t.Error("the start keeps a hole")
	}
}

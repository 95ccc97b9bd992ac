package earlier

import (
	"cmp"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/cli/console"
	"kafsck/cli/request"
	"kafsck/cli/statement"
	"kafsck/incident"
	"kafsck/incident/knownfile"
	"kafsck/incident/topics"
	"kafsck/internal/fixture"
	"kafsck/logdir"
	"kafsck/repair/plan"
	"kafsck/verdict"
)

func TestMain(m *testing.M) { os.Exit(fixture.Main(m)) }

func TestDropFinishedResets(t *testing.T) {
	const sinceMs, resetTo = 1000, 50
	for _, c := range []struct {
		name                      string
		commit                    topics.Commit
		afterCrash, afterAdoption int // how many resets remain
	}{
		{"the group is still ahead", topics.Commit{Group: "g", CommitMs: sinceMs - 1, Offset: resetTo + 1}, 1, 1},
		{"it has committed since", topics.Commit{Group: "g", CommitMs: sinceMs, Offset: resetTo + 1}, 0, 0},
		{"it is not ahead", topics.Commit{Group: "g", CommitMs: sinceMs - 1, Offset: resetTo}, 0, 1},
		{"its position was deleted", topics.Commit{Group: "g", CommitMs: sinceMs - 1, Offset: -1, Deleted: true}, 0, 1},
		{"only another group has committed", topics.Commit{Group: "other", CommitMs: sinceMs, Offset: resetTo + 1}, 0, 1},
	} {
		p := &plan.Plan{
			AfterCrash: &plan.AfterCrash{Resets: []plan.GroupReset{{Group: "g", Topic: "orders", Offset: resetTo}}},
			Adopted:    &plan.Adopted{Topics: []plan.AdoptedTopic{{Name: "orders", Positions: []plan.Position{{Group: "g", Offset: resetTo}}}}},
		}
		DropFinishedResets(p, sinceMs, func(string, int32) []topics.Commit { return []topics.Commit{c.commit} })
		afterCrash, afterAdoption := len(p.AfterCrash.Resets), len(p.Adopted.Topics[0].Positions)
		if afterCrash != c.afterCrash || afterAdoption != c.afterAdoption {
			t.Errorf("%s: %d resets remain after a crash and %d after an adoption, want %d and %d", c.name, afterCrash, afterAdoption, c.afterCrash, c.afterAdoption)
		}
	}
}

// evidenceOf opens the PATHs of a request as the newest evidence.
func evidenceOf(t *testing.T, r *request.Request) *Evidence {
	t.Helper()
	c, err := logdir.Discover(r.Paths, logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	opt := incident.Options{Compare: true, Known: new(knownfile.List)}
	e := &Evidence{App: &console.App{Stderr: io.Discard}, Request: r, Newest: incident.Open(c, opt), Options: opt, Selects: r.Input.Selects}
	t.Cleanup(e.Close)
	return e
}

// In stage-b, only broker 1 has the 100 lost records. By stage-c it has truncated them.
func TestCheck(t *testing.T) {
	root := fixture.Unpack(t, "unclean-election")
	first, later := filepath.Join(root, "stage-b"), filepath.Join(root, "stage-c")
	for _, c := range []struct {
		name, before, now, accepted string
		closes                      bool
		refusal                     string
		fails, checksApplications   bool
	}{
		{name: "the records are missing", before: first, now: later, fails: true, checksApplications: true},
		{name: "they are given up", before: first, now: later, accepted: "unclean-*", checksApplications: true},
		{name: "they are given up while closing", before: first, now: later, accepted: "unclean-*", closes: true},
		{name: "a mistyped topic is given up", before: first, now: later, accepted: "orders", refusal: "matches no topic"},
		{name: "the order is reversed", before: later, now: first, refusal: "newer than the PATHs"},
		{name: "the first evidence contains the PATH", before: root, now: later, refusal: "compared with itself"},
		{name: "it is empty", before: t.TempDir(), now: later, refusal: "has no log directory"},
		{name: "it is another cluster's", before: fixture.Unpack(t, "single-node/healthy"), now: later, refusal: "of another cluster"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := &request.Request{Paths: []string{c.now}, Before: []string{c.before}, Close: c.closes}
			if c.accepted != "" {
				if err := r.State(statement.AcceptLoss, c.accepted); err != nil {
					t.Fatal(err)
				}
			}
			e := evidenceOf(t, r)
			var x verdict.Closing
			before, err := e.Paths()
			if err == nil {
				err = cmp.Or(e.Check(t.Context(), before, &x), e.CheckAcceptedTopics())
			}
			if err != nil || c.refusal != "" {
				if err == nil || c.refusal == "" || !strings.Contains(err.Error(), c.refusal) {
					t.Fatalf("got the error %v, want the refusal %q", err, c.refusal)
				}
				return
			}
			if got := x.Check.Fails(); got != c.fails {
				t.Errorf("the check fails: %v, want %v", got, c.fails)
			}
			if got := len(x.Exposures) > 0; got != c.checksApplications {
				t.Errorf("the applications are checked: %v, want %v", got, c.checksApplications)
			}
			if got := string(e.Losses()); !strings.Contains(got, `"type":"loss"`) {
				t.Errorf("the losses of the first evidence are %q, want a line for the lost records", got)
			}
		})
	}
}

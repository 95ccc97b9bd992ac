package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/exit"
	"kafsck/internal/fixture"
)

func wantFirstLine(t *testing.T, want string, args ...string) {
	t.Helper()
	_, out, errs := kafsck(args...)
	if got, _, _ := strings.Cut(out, "\n"); got != want {
		t.Errorf("kafsck %v begins with\n%s\nwant\n%s\n%s", args, got, want, errs)
	}
}

func TestCopiesNamedTogetherAreCompared(t *testing.T) {
	recording := fixture.Unpack(t, "unclean-election")
	leader := recording + "/stage-b/broker-2/unclean-demo-0/"
	follower := recording + "/stage-b/broker-1/unclean-demo-0/"
	const leftover = "unclean-demo-0.c53c6dbfecbe45568912ad385fccc5d2-"
	folders := func(a, b string) func(*testing.T) []string {
		return func(*testing.T) []string { return []string{copyPartition(leader, a), copyPartition(follower, b)} }
	}
	deleted := func() string { return put("t-0/"+firstSegment+".deleted", contentOf(follower+firstSegment)) }
	for name, paths := range map[string]func(*testing.T) []string{
		"stray":         folders("unclean-demo-0", leftover+"stray"),
		"future":        folders("unclean-demo-0", leftover+"future"),
		"two leftovers": folders(leftover+"delete", leftover+"stray"),
		"pods":          folders("kafka-0", "kafka-1"),
		"prefixes":      folders("broker2-orders-0", "broker1-orders-0"),
		"a folder of pods": func(t *testing.T) []string {
			folders("pods/kafka-0", "pods/kafka-1")(t)
			return []string{"pods"}
		},
		"a deleted segment and its successor": func(*testing.T) []string {
			return []string{copyPartition(leader, "t-0") + "/" + firstSegment, deleted()}
		},
		"a deleted segment and its directory": func(*testing.T) []string { return []string{copyPartition(leader, "t-0"), deleted()} },
		"pipes": func(t *testing.T) []string {
			return []string{pipeWith(t, contentOf(leader+firstSegment)), pipeWith(t, contentOf(follower+firstSegment))}
		},
	} {
		for _, verb := range []string{"diff", "epochs"} {
			form(t, verb+" on "+name, func(t *testing.T) {
				runForm(t, append([]string{verb}, paths(t)...)...).exits(exit.Findings).says(`"commonEnd":100`)
			})
		}
	}
	form(t, "pods supply no restore", func(t *testing.T) {
		pods := folders("kafka-0", "kafka-1")(t)
		runForm(t, "loss", pods[0], pods[1]).exits(exit.Findings).says(`"kind":"assumed"`, `"records":100`)
		runForm(t, "export", "--lost", pods[0], pods[1]).exits(exit.Incomplete).says("only assumed")
	})
	form(t, "every reading verb takes a pipe", func(t *testing.T) {
		segment := contentOf(follower + firstSegment)
		for _, args := range [][]string{{"dump", "--records"}, {"grep", "-"}, {"export"}} {
			if got := runForm(t, append(args, pipeWith(t, segment))...).exits(0).of("record"); len(got) != 200 {
				t.Errorf("%v shows %d records, want 200", args, len(got))
			}
		}
		pipeForm(t, segment, "-", leader).exits(exit.Findings).says(`"records":100`)
		runForm(t, "diff", pipeWith(t, ""), leader).exits(exit.Incomplete).says("the pipe is empty")
	})
	form(t, "the output of kafka-dump-log", func(t *testing.T) {
		text := "Dumping /data/orders-0/" + firstSegment + "\nLog starting offset: 0\n"
		for _, path := range []string{put("dumps/a.txt", text), "dumps", put(firstSegment, text), pipeWith(t, text)} {
			runForm(t, "diff", path).exits(exit.Incomplete).says("kafka-dump-log", "/data/orders-0/"+firstSegment, epochFile)
		}
	})
	form(t, "first lines", func(t *testing.T) {
		folders("a", "b")(t)
		wantFirstLine(t, `DIFFER the copies fork at offset 100: 100 records only on "b", 20 only on "a"`, "diff", "a", "b")
		wantFirstLine(t, `DIVERGED 1 of 1 partition: the replicas fork at offset 100, so "b" would truncate 100–199`, "epochs", "a", "b")
		wantFirstLine(t, `DIVERGED 1 of 1 partition: the replicas fork at offset 100, so "a" would truncate 100–119`, "epochs", "--leader", "b", "a", "b")
		wantFirstLine(t, "ONE REPLICA offsets 0–119 in epochs 0 and 2; the checkpoint matches its log", "epochs", "a")
		put("a/"+epochFile, "junk")
		wantFirstLine(t, "DIFFER offsets 0–119 in epochs 0 and 2; the checkpoint does not match its log", "epochs", "a")
	})
}

func TestRenamedCopiesOfABusyCluster(t *testing.T) {
	stage := fixture.Unpack(t, "busy/incident")
	leader := stage + "/broker-5/ledger-0/"
	follower := stage + "/broker-1/ledger-0/"
	form(t, "a path names the leader", func(t *testing.T) {
		short := put("short.log", contentOf(leader+firstSegment))
		long := put("long.log", contentOf(follower+firstSegment))
		for _, verb := range []string{"diff", "epochs", "loss"} {
			runForm(t, verb, "--leader", short, short, long).exits(exit.Findings).says(":936")
			runForm(t, verb, "--leader", long, short, long).exits(0)
			// The metadata beside these directories show a crash, which leaves the loss open.
			runForm(t, verb, "--leader", stage+"/broker-1", leader, follower).exits(map[string]int{"loss": exit.Incomplete}[verb])
			runForm(t, verb, "--leader", ".", short, long).exits(exit.Usage).says("only one can lead")
			runForm(t, verb, "--leader", leader, short, long).exits(exit.Usage).says("no log among the inputs")
		}
		for _, verb := range []string{"diff", "epochs"} {
			if code, out, _ := kafsck(verb, short, long); code != 0 || !strings.Contains(out, "--leader PATH") {
				t.Errorf("%s exits with %d, want 0 and the condition for lag:\n%s", verb, code, out)
			}
		}
	})
	form(t, "acknowledgements find their partition", func(t *testing.T) {
		acks := put("acks.jsonl", string(fixture.Tree(t, "busy")["acks.jsonl"].Data))
		r := runForm(t, "loss", "--acks", acks, copyPartition(leader, "a"), copyPartition(follower, "b"))
		r.exits(exit.Findings).says("acknowledgements of ledger-0", `"committed":"yes"`)
	})
	form(t, "partitions of one topic stay apart", func(t *testing.T) {
		r := runForm(t, "loss", copyPartition(leader, "ledger-0"), copyPartition(stage+"/broker-1/ledger-1", "ledger-1"))
		r.exits(0).says(`"partitions":2`)
	})
	form(t, "an assumed pair without a common batch", func(t *testing.T) {
		logs := sure(filepath.Glob(stage + "/broker-1/brief-0/*.log"))
		for _, verb := range []string{"diff", "epochs", "loss", "verdict"} {
			runForm(t, verb, put("a.log", contentOf(logs[0])), put("b.log", contentOf(logs[2]))).exits(exit.Incomplete)
		}
	})
}

func TestAnUncomparedLeftoverGetsItsCommand(t *testing.T) {
	t.Parallel()
	d := deskWith(t, "unclean-election/stage-b")
	const stray = "s/broker-1/unclean-demo-0.0123456789abcdef0123456789abcdef-stray"
	d.expect("cp -a in/. s; mv s/broker-1/unclean-demo-0 "+stray, 0)
	for _, verb := range []string{"kafsck diff", "kafsck epochs"} {
		command := verb + " s/broker-2/unclean-demo-0 " + stray
		d.expect(verb+" s", 0, "name both folders", command)
		d.expect(command, exit.Findings, "at offset 100", "!name both folders")
	}
}

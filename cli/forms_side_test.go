package cli

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"kafsck/internal/exit"
)

// encodings returns a text as editors, shells and log rotation save it.
func encodings(text string) map[string]string {
	return map[string]string{
		"gzip": gzipped(text), "bom": "\ufeff" + text, "blank-lines": "\n" + strings.ReplaceAll(text, "\n", "\r\n  \n"),
		"utf16": inUTF16("\ufeff"+text, binary.LittleEndian), "utf16be-gzip": gzipped(inUTF16("\ufeff"+text, binary.BigEndian)),
	}
}

// testFileForms gives the text of a flag in every encoding, and split over files in every way.
func (h *handover) testFileForms(t *testing.T, flag, name, text string) (clean formResult) {
	clean = runForm(t, h.gone, flag, put(name, text)).loses(100)
	for encoding, data := range encodings(text) {
		runForm(t, h.gone, flag, put(encoding, data)).equals(clean)
	}
	for _, data := range []string{strings.ReplaceAll(text, "\n", "\r"), inUTF16(text, binary.LittleEndian), inUTF16(text, binary.BigEndian)} {
		runForm(t, h.gone, flag, put("other-form", data)).says("other-form", "line 1 has", "as UTF-8, or as UTF-16 with a byte order mark")
	}
	cut := strings.LastIndexByte(text[:len(text)/3], '\n') + 1
	a, b := put("side/"+name+".1", text[:cut]), put("side/"+name+".2", text[cut:])
	put("side/README", "from host a\n")
	for _, args := range [][]string{{flag, a, b}, {flag, b, flag, a}, {flag, "side"}, {flag + "=side/*.[12]"}, {flag, a + "," + b}, {flag, pack("side", "side.tgz")}} {
		runForm(t, append(args, h.gone)...).equals(clean)
	}
	pipeForm(t, text, h.gone, flag, "-").equals(clean)
	runForm(t, h.gone, flag, name, flag, put("empty", "")).notRead("empty")
	return clean
}

func TestServerLogOfAnotherFormAsPath(t *testing.T) {
	t.Chdir(t.TempDir())
	log := strings.Repeat("[2026-11-30 01:51:56,010] INFO [BrokerServer id=1] Transition from STARTING to STARTED (kafka.server.BrokerServer)\n", 2)
	for _, data := range []string{strings.ReplaceAll(log, "\n", "\r"), inUTF16(log, binary.LittleEndian), inUTF16(log, binary.BigEndian)} {
		runForm(t, put("server.log", data)).says("server.log", "line 1 has", "as UTF-16 with a byte order mark")
	}
}

func TestFormsOfServerLogs(t *testing.T) {
	line := regexp.MustCompile(`(?m)^\[(?P<d>\S+) (?P<t>\S+),(?P<ms>\d+)\] (?P<level>\w+) (?P<m>.*) \(\S+\)$`)
	for _, recording := range []string{"unclean-election", "zk-unclean-election"} {
		h := newHandover(t, recording)
		form(t, recording, func(t *testing.T) {
			clean := h.testFileForms(t, "--server-log", "server.log", h.log)
			for name, layout := range map[string]string{
				"strimzi":      "$d $t $level  [ReplicaFetcherThread-0-2] UnifiedLog:66 - $m",
				"strimzi-main": "$d $t $level  [main] UnifiedLog$$:66 - $m",
				"strimzi-old":  "$d $t,$ms $level $m (kafka.log.Log) [ReplicaFetcherThread-0-2]",
				"confluent":    "[$level] $d $t,$ms [ReplicaFetcherThread-0-2] kafka.log.MergedLog info - $m",
				"bitnami":      "\x1b[38;5;6mkafka \x1b[38;5;5m01:52:09.10 \x1b[0m\x1b[38;5;2mINFO \x1b[0m ==> Starting\n\x1b[36mkafka-1 |\x1b[0m $0",
				"journald":     "Nov 30 $t kafka1 kafka-server-start.sh[812]: $0",
				"lower-case":   "[$d $t,$ms] info $m (kafka.log.Log)",
				"docker":       `{"log":"$0\n","time":"${d}T$t.${ms}Z"}`,
				"ecs":          `{"@timestamp":"${d}T$t.${ms}Z","message":"$m"}`,
			} {
				t.Run(name, func(t *testing.T) {
					runForm(t, h.gone, "--server-log", put(name, line.ReplaceAllString(h.log, layout))).equals(clean)
				})
			}
			runForm(t, h.gone, "--server-log", put("odd.log", line.ReplaceAllString(h.log, "$d $t $level our own words $m"))).notRead("odd.log", "layout")
			runForm(t, h.gone, "--server-log", put("kafka-request.log", ""), put("kafkaServer-gc.log", "[0.1s] GC(0)\n"), put("kafkaServer.out", h.log), "server.log").equals(clean)
			if _, csv, _ := kafsck("history", h.gone, "--csv", "--server-log", put("+a.log", h.log)); !strings.Contains(csv, ",'+a.log") {
				t.Errorf("a cell may be taken for a formula:\n%.600s", csv)
			}
		})
	}
}

func TestFormsOfAcks(t *testing.T) {
	h := newHandover(t, "zk-unclean-election")
	t.Chdir(t.TempDir())
	clean := h.testFileForms(t, "--acks", "acks.jsonl", h.acks)
	changed := func(pattern, with string) formResult {
		return runForm(t, h.gone, "--acks", put("a.jsonl", regexp.MustCompile(pattern).ReplaceAllString(h.acks, with)))
	}
	changed(`"acks":"all"`, `"Acks":"ALL"`).equals(clean)
	changed(`"offset":(\d+)`, `"offset":"$1","error":""`).equals(clean)
	changed(`"offset"`, `"kafka_offset"`).notRead("a.jsonl", "offset")
	changed(`"topic":"`, `${0}other-`).notRead("a.jsonl", "other-")
	changed(`("value":"[^"]{4})[^"]*`, `$1`).loses(0).notRead("a.jsonl", "values")
	changed(`("value":"[^"]{6})[^"]*`, `$1`).loses(0).notRead("a.jsonl", "values")
	changed(`"value":"`, `${0}x`).loses(0).notRead("a.jsonl", "values")
	runForm(t, h.gone, "--acks", "a.jsonl", "acks.jsonl").loses(100).notRead("a.jsonl")
	changed(`"value"`, `"payload"`).equals(clean).says("timestamp")
	runForm(t, h.held, "--acks", "a.jsonl").equals(runForm(t, h.held, "--acks", "acks.jsonl"))
	changed(`"(value|acks)"`, `"other-$1"`).exits(exit.Findings).says(`"type":"loss"`)
	changed(`"value"(.*"timestamp":)1`, `"payload"${1}2`).loses(0).notRead("a.jsonl", "timestamps")
	changed(`"(value|timestamp)"`, `"other-$1"`).exits(exit.Usage).says("value", "timestamp")
	changed(`"all"`, `"quorum"`).exits(exit.Usage).says("quorum")
}

func TestFormsOfManifests(t *testing.T) {
	h := newHandover(t, "unclean-election")
	t.Chdir(t.TempDir())
	names := filesBelow(linkTree(h.gone+"/"+h.holder, "top/copies"))
	list := func(format string) (text string) {
		for _, name := range names {
			text += fmt.Sprintf(format, sha256.Sum256([]byte(contentOf("top/copies/"+name))), name)
		}
		return text
	}
	found := list("%x  ./%s\n")
	forms := encodings(found)
	forms["absolute"], forms["tagged"] = list("%X */mnt/copies/%s\n"), list("SHA256 (copies/%[2]s) = %[1]x\n")
	forms["padded"] = list("%x  ./%s  \n")
	for name, text := range forms {
		runForm(t, "manifest", "top/copies", "--verify", put(name, text)).exits(0)
	}
	runForm(t, "manifest", pack("top", "a.tgz"), "--verify", "bom").exits(0)
	for path, files := range map[string]int{"a.tgz": 1, "a.tgz/": len(names)} {
		_, own, _ := kafsck("manifest", path)
		if runForm(t, "manifest", "a.tgz", "--verify", put("own", own)).exits(0); strings.Count(own, "\n") != files {
			t.Errorf("%s: want %d files, got\n%s", path, files, own)
		}
	}
	inside := put("top/copies/SUMS", fmt.Sprintf("%s%064d  ./SUMS\n", found, 0))
	runForm(t, "manifest", "top/copies", "--verify", inside).exits(0)
	put("top/copies/meta.properties", take("top/copies/meta.properties")+"#")
	runForm(t, "manifest", "top/copies", "--verify", inside).exits(exit.Findings).says("changed")
}

func TestFormsOfSettings(t *testing.T) {
	h := newHandover(t, "unclean-election")
	t.Chdir(t.TempDir())
	const flag = "--server-properties"
	for name, text := range encodings("min.insync.replicas=two\n") {
		runForm(t, h.held, flag, put(name, text)).exits(exit.Usage).says("replicas=two is")
	}
	two := put("config/server.properties", "min.insync.replicas=2\n")
	runForm(t, h.held, flag, put("config/log4j.properties", "log4j.rootLogger=INFO\n")).exits(exit.Usage)
	runForm(t, h.held, flag, "config").equals(runForm(t, h.held, "--min-isr", "2"))
	runForm(t, h.held, flag, two, put("other", "node.id=2\n")).exits(exit.Usage).says("is 2 in")
	runForm(t, h.held, flag, put("env", "KAFKA_MIN_INSYNC_REPLICAS=2\n")).exits(exit.Usage).says("spell it")
	for name, text := range encodings(`[{"startOffset":0,"endOffset":9}]` + "\n") {
		runForm(t, "check", h.held, "--remote-segments", "absent-0="+put(name, text)).notRead(name, "absent-0")
	}
}

func TestFormsOfFlags(t *testing.T) {
	h := newHandover(t, "unclean-election")
	at := time.UnixMilli(h.firstLostMs).UTC().Truncate(time.Second)
	topic, rfc := strings.TrimSuffix(h.partition, "-0"), at.Format(time.RFC3339)
	for _, c := range [][4]string{ // verb, flag, as typed, canonical
		{"dump", "--times", at.Format("2006-01-02 15:04") + "..", at.Format("2006-01-02T15:04") + ":00Z.."},
		{"dump", "--times", at.Format(time.DateOnly), "0.."},
		{"dump", "--times", fmt.Sprint(at.Unix(), ".."), rfc + ".."},
		{"history", "--from", at.Format(time.DateTime) + "Z", rfc},
		{"history", "--from", fmt.Sprint(at.UnixMilli()), rfc},
		{"dump", "--offsets", "100–199", "100..199"},
		{"dump", "--offsets", "100-199", "100..199"},
		{"check", "--fail-on", "LOSS", "loss"},
		{"loss", "--topic", topic + "," + topic + "*", topic},
		{"loss", "--partition", "0–3", h.partition},
	} {
		runForm(t, c[0], h.held, c[1], c[2]).equals(runForm(t, c[0], h.held, c[1], c[3]))
	}
	for _, verb := range []string{"loss", "dump", "history", "groups"} {
		runForm(t, verb, h.held, "--topic", topic, "--topic", "misspelt").notRead("--topic misspelt")
		runForm(t, verb, h.held, "--partition", "0,77").notRead("--partition 77")
	}
	runForm(t, h.held, "--broker", "7=elsewhere").notRead("elsewhere")
	runForm(t, "dump", h.held, "--offsets", "1", "--offsets", "2").exits(exit.Usage).says("twice")
	runForm(t, "dump", h.held, "--records", "--where", "timestamp > 1796003529").exits(exit.Usage).says("seconds")
}

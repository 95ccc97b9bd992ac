package main

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
)

// target has everything that is built. Like the other paths, it is relative to this package.
const target = "../target/histories"

// classPath compiles java/, unless these sources have been compiled before.
var classPath = sync.OnceValues(func() (string, error) {
	libs := cmp.Or(os.Getenv("KAFKA_LIBS"), "../target/lab")
	jars, err := filepath.Glob(filepath.Join(libs, "*.jar"))
	if err != nil || len(jars) == 0 {
		return "", fmt.Errorf("%s has no jars of Kafka; conformance/histories/run.sh fetches them", libs)
	}
	// Without this binding, Kafka logs nothing.
	jars = slices.DeleteFunc(jars, func(jar string) bool { return strings.HasPrefix(filepath.Base(jar), "log4j-slf4j") })
	sources, err := filepath.Glob("java/*.java")
	if err != nil {
		return "", err
	}
	sum := sha256.New()
	for _, source := range sources {
		text, err := os.ReadFile(source)
		if err != nil {
			return "", err
		}
		sum.Write(text)
	}
	classes := filepath.Join(target, fmt.Sprintf("classes-%.8x", sum.Sum(nil)))
	path := strings.Join(append(jars, classes), string(filepath.ListSeparator))
	if _, err := os.Stat(classes); err == nil {
		return path, nil
	}
	flags := []string{"-J-XX:TieredStopAtLevel=1", "-proc:none", "-cp", path, "-d", classes + ".partial"}
	if err := runTool(".", "javac", append(flags, sources...)...); err != nil {
		return "", err
	}
	return path, os.Rename(classes+".partial", classes)
})

func startKafka() (*process, error) {
	path, err := classPath()
	if err != nil {
		return nil, err
	}
	return startProcess(exec.Command("java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx512m", "-cp", path, "Server"))
}

// request is a request to Server.java.
type request struct {
	Verb        string      `json:"verb"`
	Dir         string      `json:"dir,omitempty"`
	BeginningMs int64       `json:"beginningMs,omitempty"`
	Script      []string    `json:"script,omitempty"`
	Topic       string      `json:"topic,omitempty"`
	Records     []resent    `json:"records,omitempty"`
	Leader      *stoppedLog `json:"leader,omitempty"`
	Follower    *stoppedLog `json:"follower,omitempty"`
}

// askKafka sends a request, and runs prestart whenever a broker is about to start.
func (w *worker) askKafka(r request, result any) error {
	var failed error
	for {
		var reply struct {
			Result   json.RawMessage
			Error    string
			Prestart []string // the log directories of a broker
		}
		err := w.kafka.call(r, &reply)
		switch {
		case err != nil:
			return err
		case reply.Error != "":
			return errors.New(reply.Error)
		case reply.Prestart == nil:
			return errors.Join(failed, json.Unmarshal(reply.Result, result))
		}
		out, err := w.kafsck(append([]string{"prestart"}, reply.Prestart...)...)
		if out.Code != 0 {
			err = fmt.Errorf("prestart exits with %d, want 0: %s", out.Code, out.Stderr)
		}
		failed = errors.Join(failed, err)
		r = request{Verb: "continue"}
	}
}

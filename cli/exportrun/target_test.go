package exportrun

import (
	"strings"
	"testing"

	"kafsck/incident/model"
)

func TestTheLongestTopicsGetFilesOfTheirOwn(t *testing.T) {
	nameOf := func(topic string) string {
		return fileName(&model.Partition{Topic: topic, Number: 12, Name: topic + "-12"}, ".jsonl")
	}
	if got := nameOf("orders"); got != "orders-12.jsonl" {
		t.Errorf("a short name has become %s", got)
	}
	stem := strings.Repeat("t", 248)
	a, b := nameOf(stem+"a"), nameOf(stem+"b")
	if a == b || len(a) > maxFileName || !strings.HasSuffix(a, "-12.jsonl") {
		t.Errorf("got %s and %s", a, b)
	}
}

package cli

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"kafsck/internal/fixture"
)

func TestKafkaFormatByRelease(t *testing.T) {
	t.Parallel()
	broker := fixture.Unpack(t, "recovery-disks/unregistered/broker-1/d0")
	dump := func(dir string, flags ...string) (code int, stdout, stderr string) {
		return kafsck(append([]string{"dump", "--format", "kafka", "--files", filepath.Join(broker, dir, segmentZero)}, flags...)...)
	}
	if _, out, _ := dump("__cluster_metadata-0", "--cluster-metadata-decoder"); !strings.Contains(out, `{"type":"UNREGISTER_CONTROLLER_RECORD","version":0,"data":{"controllerId":`) {
		t.Error("the unregistered controller is not decoded")
	}
	_, numbers, _ := dump("__transaction_state-1", "--transaction-log-decoder")
	_, names, errs := dump("__transaction_state-1", "--transaction-log-decoder", "--kafka", "4.4.0")
	if !strings.Contains(numbers, `"transactionStatus":4,`) || strings.Count(numbers, `"transactionStatus":4,`) != strings.Count(names, `"transactionStatus":"CompleteCommit",`) || errs != "" {
		t.Errorf("want numbers by default and names for 4.4:\n%.600s\n%.600s\n%s", numbers, names, errs)
	}
	if status := regexp.MustCompile(`"transactionStatus":[^,]*`); status.ReplaceAllString(numbers, "") != status.ReplaceAllString(names, "") {
		t.Error("the releases differ in more than the status")
	}
	if code, out, errs := dump("__transaction_state-1", "--transaction-log-decoder", "--kafka", "4.7"); out != names || code != 0 || !strings.Contains(errs, "4.4") {
		t.Errorf("a newer release: exit code %d, want 0, the output of 4.4 and a note on it: %s", code, errs)
	}
	if code, _, _ := dump("__transaction_state-1", "--kafka", "3.9"); code != 64 {
		t.Errorf("an older release: exit code %d, want 64", code)
	}
}

package epochfile_test

import (
	"testing"

	"kafsck/repair/epochfile"
	"kafsck/repair/plantest"
)

// Each entry of the new file for broker 1 is given as its epoch, its start offset and its source.
func TestSourcesOfEntries(t *testing.T) {
	t.Parallel()
	const complete = "0-9 e1 10-19 e2 20-29 30-39"
	for _, r := range []struct {
		name     string
		replicas []string
		want     string
		changed  bool
	}{
		{"Each epoch starts at its first batch", []string{complete}, "0 0 headers, 1 10 headers, 2 20 headers", false},
		{"The batches overrule the old file", []string{"0-9 e2 10-19 20-29 epochs=0:0,2:20"}, "0 0 headers, 2 10 headers", true},
		{"The first entry is cut at the log start", []string{complete + " logstart=15"}, "1 15 headers, 2 20 headers", false},
		{"A log start above the log end is ignored", []string{complete + " logstart=41"}, "0 0 headers, 1 10 headers, 2 20 headers", false},
		{"Epoch 0 starts at the log start, because no epoch is lower", []string{"|0 10-19 epochs=x:y"}, "0 0 headers", true},
		{"The old file supplies an epoch whose batches are gone", []string{"0-9 e2 20-29 epochs=0:0,1:10,2:20"}, "0 0 headers, 1 10 file, 2 20 headers", false},
		{"It supplies an earlier start of an epoch whose first batches are gone", []string{"0-9 e2 20-29 epochs=0:0,2:10"}, "0 0 headers, 2 10 file", false},
		{"It cannot supply an epoch above that of the next batch", []string{"0-9 e2 20-29 epochs=0:0,3:10"}, "0 0 headers, 2 20 headers", true},
		{"An epoch without records at the log end is left out, as Kafka drops it too", []string{"0-9 epochs=0:0,1:10"}, "0 0 headers", false},
		{"An epoch that contradicts both neighbouring batches is ignored", []string{"0-9 10-19^7 20-29"}, "0 0 headers", false},
		{"So is a single one above the batches after it, even if a later epoch is higher",
			[]string{"0-9 10-19 e5 20-29^7 30-39 40-49 e9 50-59 60-69 epochs=x:y"}, "0 0 headers, 5 20 headers, 9 50 headers", true},
		{"If the next batch may be the wrong one, the epochs are those of Kafka's recovery",
			[]string{"0-9 10-19 e5 20-29^7 30-39 e9 50-59 60-69 epochs=x:y"}, "0 0 headers, 7 20 headers, 9 50 headers", true},
		{"Another replica supplies an epoch below the last batch that both have", []string{"0-9 e2 20-29", complete}, "0 0 headers, 1 10 sibling, 2 20 headers", true},
		{"It supplies nothing above that batch, where its leaders may have been others", []string{"0-9 e3 20-29", complete}, "0 0 headers, 3 20 headers", false},
		{"If replicas disagree, the earliest start of an epoch wins", []string{"0-9 e2 30-39", "0-9 e2 20-29 30-39", "0-9 e2 10-19 20-29 30-39"}, "0 0 headers, 2 10 sibling", true},
	} {
		t.Run(r.name, func(t *testing.T) {
			p := plantest.Partition(t, plantest.Draw(t, r.replicas...).Open(t), "t-0")
			file, err := epochfile.PlanEpochs(t.Context(), p, p.Copies[0], epochfile.EpochOptions{})
			if err != nil {
				t.Fatal(err)
			}
			if got := lines(file); got != r.want || file.Changed != r.changed {
				t.Errorf("%q, changed: %v", got, file.Changed)
			}
		})
	}
}

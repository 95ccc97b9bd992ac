package mounts

import (
	"encoding/json"
	"testing"
)

func TestCovers(t *testing.T) {
	first := Mount{"boot-1", "ext4 7", 2}
	rebooted := Mount{"boot-2", "ext4 7", 2}
	remounted := Mount{"boot-1", "ext4 9", 2}
	copied := Mount{"boot-1", "ext4 7", 3}
	began := History{}.WithStart(first, 10, 1000)
	for name, x := range map[string]struct {
		history History
		want    bool
	}{
		"the next start is on the same mount":      {began.WithStart(first, 50, 5000), true},
		"and a later reboot changes nothing":       {began.WithStart(first, 50, 5000).WithStart(rebooted, 90, 9000), true},
		"the directory is still on it":             {began.Until(first), true},
		"nothing is known of the time after it":    {began, false},
		"the machine has restarted":                {began.WithStart(rebooted, 50, 5000).Until(rebooted), false},
		"the volume was mounted again":             {began.WithStart(remounted, 50, 5000).Until(remounted), false},
		"this is a copy beside the original":       {began.Until(copied), false},
		"the metadata log was lost in a reboot":    {began.WithStart(rebooted, 0, 5000).Until(rebooted), false},
		"an earlier snapshot was restored":         {began.WithStart(remounted, 10, 5000).Until(remounted), false},
		"prestart was installed only after it ran": {History{}.WithStart(first, 50, 5000).Until(first), false},
	} {
		text, err := json.Marshal(x.history)
		if got := Parse(text).Covers(12, 2000); err != nil || got != x.want {
			t.Errorf("%s: got %v, want %v (%v)", name, got, x.want, err)
		}
	}
}

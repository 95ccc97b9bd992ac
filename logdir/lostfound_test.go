package logdir

import "testing"

func TestIsEntry(t *testing.T) {
	for path, want := range map[string]bool{
		"/mnt/lost+found/#73":                     true,
		"lost+found/131":                          true,
		"lost+found/131.1":                        true,
		"lost+found/#":                            false,
		"lost+found/broker-1":                     false,
		"lost+found/#73/00000000000000000000.log": false,
		"data/131":                                false,
	} {
		if got := IsLostFoundEntry(path); got != want {
			t.Errorf("%s: got %v, want %v", path, got, want)
		}
	}
}

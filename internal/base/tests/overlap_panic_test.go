package tests

import (
	"strings"
	"testing"

	"kafsck/internal/base/overlap"
)

func TestGuardCarriesThePanic(t *testing.T) {
	inner := overlap.Guard(func() { panic("broken invariant") })
	outer := overlap.Guard(func() { panic(inner) })
	if outer != inner || !strings.Contains(outer.Error(), "broken invariant") || !strings.Contains(outer.Error(), "TestGuardCarriesThePanic") {
		t.Errorf("got %v", outer)
	}
	if c := overlap.Guard(func() {}); c != nil {
		t.Errorf("no panic, but %v", c)
	}
}

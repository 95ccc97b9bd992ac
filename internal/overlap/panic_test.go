package overlap

import (
	"strings"
	"testing"
)

func TestGuardCarriesThePanic(t *testing.T) {
	inner := Guard(func() { panic("broken invariant") })
	outer := Guard(func() { panic(inner) })
	if outer != inner || !strings.Contains(outer.Error(), "broken invariant") || !strings.Contains(outer.Error(), "TestGuardCarriesThePanic") {
		t.Errorf("got %v", outer)
	}
	if c := Guard(func() {}); c != nil {
		t.Errorf("no panic, but %v", c)
	}
}

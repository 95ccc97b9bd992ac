package kraft

import (
	"testing"

	"kafsck/internal/wire"
)

func TestAbsentDirectoriesEqualZeros(t *testing.T) {
	in := func(dirs ...wire.UUID) *Change { return &Change{Members: &Members{Directories: dirs}} }
	if !in().sameState(in(wire.UUID{}, wire.UUID{})) {
		t.Error("a list of zeros differs from no list")
	}
	if in().sameState(in(wire.UUID{}, wire.UUID{7})) {
		t.Error("an assigned directory equals no list")
	}
}

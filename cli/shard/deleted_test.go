package shard

import (
	"testing"

	"kafsck/report/page"
)

func TestOnlyDeletedFieldsAreSkipped(t *testing.T) {
	type fields = map[string]any
	for name, c := range map[string]struct {
		paths, scope fields
		isRefused    bool
	}{
		"deleted fields":           {fields{"InFull": "kafsck ."}, fields{"Behind": 2}, false},
		"an unknown one beside it": {fields{"InFull": "kafsck .", "Later": 1}, fields{}, true},
		"the name in another type": {fields{"Behind": 2}, fields{}, true},
	} {
		c.paths["Mixed"] = "\xff"
		c.scope["Brokers"] = 3
		e := newEncoder()
		e.encode(fields{"Paths": c.paths, "Scopes": []fields{c.scope}, "ByID": map[int32]fields{7: c.scope}})
		e.zip.Close()
		var got struct {
			Paths  *page.Paths
			Scopes []struct{ page.Scope }
			ByID   map[int32]page.Scope
		}
		err := newDecoder(e.packed.Bytes()).decode(&got)
		if (err != nil) != c.isRefused {
			t.Errorf("%s: %v", name, err)
		}
		if err == nil && (got.Paths.Mixed != "\xff" || got.Scopes[0].Brokers != 3 || got.ByID[7].Brokers != 3) {
			t.Errorf("%s: the other fields have changed: %+v", name, got)
		}
	}
}

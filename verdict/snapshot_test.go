package verdict

import (
	"reflect"
	"testing"
)

// eachMap visits the maps in a struct and in its nested structs, including those that are not exported.
func eachMap(v reflect.Value, path string, visit func(path string, m reflect.Value)) {
	switch v.Kind() {
	case reflect.Map:
		visit(path, reflect.NewAt(v.Type(), v.Addr().UnsafePointer()).Elem())
	case reflect.Struct:
		for i := range v.NumField() {
			eachMap(v.Field(i), path+"."+v.Type().Field(i).Name, visit)
		}
	}
}

// The runtime ends the browser if it reads a map that the analysis is writing.
func TestSnapshotSharesNoMap(t *testing.T) {
	var c Case
	originals := map[uintptr]bool{}
	eachMap(reflect.ValueOf(&c).Elem(), "Case", func(_ string, m reflect.Value) {
		m.Set(reflect.MakeMap(m.Type()))
		originals[m.Pointer()] = true
	})
	snapshot := c.Snapshot()
	eachMap(reflect.ValueOf(&snapshot).Elem(), "Case", func(path string, m reflect.Value) {
		if originals[m.Pointer()] {
			t.Errorf("the snapshot shares %s", path)
		}
	})
}

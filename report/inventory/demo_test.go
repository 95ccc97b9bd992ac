package inventory_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"kafsck/report/inventory"
)

func TestDemoPrints(t *testing.T) {
	var d inventory.Demo
	d.Story("\nOnce upon a time.\n\n")
	d.Command("It was lost.", "kafsck x", []byte("LOST\n"))
	d.Lesson(220, 100, "kafsck demo --extract x")
	var out bytes.Buffer
	if err := d.Print(&out); err != nil {
		t.Fatal(err)
	}
	want := []string{"Once upon a time.", "", "# It was lost.", "$ kafsck x", "LOST", ""}
	if got := strings.Split(out.String(), "\n"); !slices.Equal(got[:len(want)], want) || !strings.HasPrefix(got[len(want)], "Of 220 records that were acknowledged to producers, 100 are not") {
		t.Errorf("got\n%s", out.String())
	}
}

package diagnosis

import (
	"testing"

	"kafsck/verdict/narrate"
)

func TestTimeSpanCoversTheLastRecord(t *testing.T) {
	for lastMs, want := range map[int64]string{
		2000:       "00:00:01–00:00:02",
		2625:       "00:00:01–00:00:03",
		86_399_500: "1970-01-01 00:00:01Z – 1970-01-02 00:00:00Z",
	} {
		row := narrate.LossRow{FirstMs: 1500, LastMs: lastMs}
		_, cell := periodColumn([]item{{lost: row}})
		if got := cell(&row); got != want {
			t.Errorf("the last record at %d ms: got %q, want %q", lastMs, got, want)
		}
	}
}

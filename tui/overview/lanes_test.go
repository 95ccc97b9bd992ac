package overview

import (
	"slices"
	"strings"
	"testing"

	"kafsck/incident"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/replica"
	"kafsck/tui/state"
	"kafsck/verdict/narrate"
)

func TestSeveralLossesAreNumbered(t *testing.T) {
	loss := func(from, to int64) model.Loss {
		return model.Loss{From: &from, To: &to, ToExact: true, Committed: commitment.Yes}
	}
	marks := func(losses ...model.Loss) (texts []string) {
		lanes := make([]lane, 1)
		markLosses(&model.Partition{Copies: []*model.Copy{{Log: &replica.Log{}}}, Losses: losses}, lanes)
		for _, m := range lanes[0].marks {
			texts = append(texts, strings.TrimSuffix(m.text, ", which no copy here has"))
		}
		return texts
	}
	if got := marks(loss(30, 40), loss(10, 20)); !slices.Equal(got, []string{"loss 1 of 2: 10–19", "loss 2 of 2: 30–39"}) {
		t.Errorf("two ranges: %q", got)
	}
	if got := marks(loss(10, 20)); !slices.Equal(got, []string{"lost offsets 10–19"}) {
		t.Errorf("one range: %q", got)
	}
}

func TestTheLetterOfANoteIsExplained(t *testing.T) {
	w := &state.Session{Source: &state.Source{Incident: &incident.Incident{}}}
	for level, want := range map[narrate.Level]bool{narrate.LevelOK: false, narrate.LevelNote: true} {
		topic := &state.Topic{}
		topic.Level = level
		if got := (&topicsScreen{w: w, topics: []*state.Topic{topic}}).extent(80); strings.Contains(got, "n = ") != want {
			t.Errorf("%s: %s", level.Word(), got)
		}
	}
}

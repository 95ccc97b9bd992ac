package logmap

import (
	"slices"
	"strings"

	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// Each state has its own sign, so that none depends on a colour. The bars of a partition use the same ones.
const (
	signChecked    = '─'
	signUnchecked  = '?'
	signGap        = '┄'
	signLost       = '×'
	signDamage     = 'D'
	signWarning    = '!'
	signEpoch      = '┼'
	signEpochs     = '╫'
	signFirstEpoch = '├'
	signLogStart   = '['
	signCursor     = '▼'
)

// These signs also stand before the rows of a list.
const (
	SignDeleted   = 'd'
	SignOpen      = 'o'
	SignWatermark = '^'
)

// meanings explains the signs: briefly for the legend, and in full for the help.
var meanings = []struct{ signs, brief, full string }{
	{string([]rune{signFirstEpoch, signEpoch, signEpochs}), "epoch", "the first leader epoch, a new one, or the last of several new ones, with its number"},
	{string(SignDeleted), "deleted", "records below the log start"},
	{string(signLogStart), "log start", "the log start"},
	{string(signGap), "gap", "offsets without a batch, as after compaction"},
	{string(signDamage), "damage", "damage, such as a wrong CRC or junk"},
	{string(signWarning), "no batch", "a torn batch, zeros or an embedded batch"},
	{string(signLost), "lost", "records that the leader lacks; a single sign if this log lacks them too"},
	{string(SignOpen), "open transaction", "from the oldest open transaction on, where read_committed consumers wait"},
	{string(SignWatermark), "watermark", "from the checkpointed high watermark on"},
	{string(signUnchecked), "not checked", "not checked yet"},
	{string(signChecked), "", "every CRC was checked"},
	{string(signCursor), "", "the selected record, among the bytes at each time or offset"},
	{string(unknownVolume), "", "the bytes are not known"},
}

// Signs returns each sign of a map with its meaning.
func Signs() (list [][2]string) {
	for _, m := range meanings {
		list = append(list, [2]string{strings.Join(strings.Split(m.signs, ""), " "), m.full})
	}
	return list
}

// BriefSigns returns the entries of a legend that has all signs.
func BriefSigns() (entries []string) {
	for _, m := range meanings {
		if m.brief != "" {
			entries = append(entries, string([]rune(m.signs)[0])+" "+m.brief)
		}
	}
	return entries
}

// legend explains the signs that the track has.
func (t *track) legend() (entries []string) {
	for _, m := range meanings {
		at := slices.IndexFunc(t.cells, func(c ui.StyledRune) bool { return strings.ContainsRune(m.signs, c.Char) })
		if at >= 0 && m.brief != "" {
			entries = append(entries, ui.RenderRunes(t.cells[at:at+1])+t.theme.Dim.Render(" "+m.brief))
		}
	}
	return entries
}

// signOf returns the sign at the place of an event.
func signOf(e *Event) rune {
	if e.Kind == Damage && e.Level < narrate.LevelDamage {
		return signWarning
	}
	return [...]rune{
		LogStart: signLogStart, NewEpoch: signEpoch, Gap: signGap, Damage: signDamage,
		Loss: signLost, OpenTransaction: SignOpen, Watermark: SignWatermark,
	}[e.Kind]
}

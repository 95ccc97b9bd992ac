package logmap

import (
	"slices"
	"strings"

	"kafsck/tui/ui"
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
	signSegment    = '┬'
	signRemote     = 'r'
	signLossFound  = 'L'
	signFenced     = 'f'
	signUnclean    = 'u'
)

// These signs also stand before the rows of a list.
const (
	SignDeleted   = 'd'
	SignTruncated = 't'
	SignOpen      = 'o'
	SignWatermark = '^'
)

// meanings explains the signs: briefly for the legend, and in full for the help.
var meanings = []struct{ signs, brief, full string }{
	{string([]rune{signFirstEpoch, signEpoch, signEpochs}), "epoch", "the first leader epoch, a new one, or the last of several new ones, with its number"},
	{string(signSegment), "segment", "a new segment, where there is room"},
	{string(signRemote), "remote", "the offsets before the segments are in the remote tier"},
	{string(SignDeleted), "deleted", "records below the log start"},
	{string(signLogStart), "log start", "the log start"},
	{string(signGap), "gap", "offsets without a batch, as after compaction"},
	{string(signDamage), "damage", "damage, such as a wrong CRC, junk or a wrong index entry"},
	{string(signWarning), "warning", "a warning, such as for a torn batch, zeros or an embedded batch"},
	{string(signLost), "lost", "records that the leader lacks; a single sign if this log lacks them too"},
	{string(signLossFound), "loss", "a finding about lost records, as where a log ends below its high watermark"},
	{string(SignTruncated), "truncated", "records that the broker has truncated between its two copies; a single sign in the later one"},
	{string(signFenced), "fenced", "in the metadata log, a broker was fenced"},
	{string(signUnclean), "unclean election", "in the metadata log, a leader was elected uncleanly"},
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

// rareSigns are left out of the short help, and extraSigns out of a legend that has no room.
var (
	rareSigns  = string([]rune{signRemote, signLossFound, signFenced, signUnclean})
	extraSigns = string([]rune{signSegment, signRemote})
)

// BriefSigns returns the entries of a legend that has the common signs.
func BriefSigns() (entries []string) {
	for _, m := range meanings {
		if m.brief != "" && !strings.Contains(rareSigns, m.signs) {
			entries = append(entries, string([]rune(m.signs)[0])+" "+m.brief)
		}
	}
	return entries
}

// legend explains the signs that the track has: either the extra ones, or the others.
func (t *track) legend(extras bool) (entries []string) {
	for _, m := range meanings {
		at := slices.IndexFunc(t.cells, func(c ui.StyledRune) bool { return strings.ContainsRune(m.signs, c.Char) })
		if at >= 0 && m.brief != "" && strings.Contains(extraSigns, m.signs) == extras {
			entries = append(entries, ui.RenderRunes(t.cells[at:at+1])+t.theme.Dim.Render(" "+m.brief))
		}
	}
	return entries
}

// signOf returns the sign at the place of an event.
func signOf(e *Event) rune {
	if e.Kind == Damage || e.Kind == Finding {
		return rune(e.Level.Symbol()[0])
	}
	return [...]rune{
		LogStart: signLogStart, NewEpoch: signEpoch, Gap: signGap, Remote: signRemote, Truncation: SignTruncated,
		Loss: signLost, OpenTransaction: SignOpen, Watermark: SignWatermark, Fencing: signFenced, UncleanElection: signUnclean,
	}[e.Kind]
}

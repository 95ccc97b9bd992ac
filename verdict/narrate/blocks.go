package narrate

import "fmt"

// BlockKind says how a renderer lays out a Block.
type BlockKind uint8

// The kinds of block.
const (
	HeadlineBlock BlockKind = iota // a status word in Label, then prose
	TextBlock                      // prose
	RowBlock                       // a label in a column of its own, then prose
	CommandBlock                   // Label and Text on one line that is never wrapped, so that it can be pasted
	TableBlock
	ListBlock // the first Limit of Items, then a count of the others
	GapBlock  // an empty line, shown only between two other blocks
)

// Block is one part of an answer. Its text is neither escaped nor wrapped: the renderer does both.
type Block struct {
	Kind        BlockKind
	Indent      int // in columns
	Label, Text string
	Table       *Table // of a TableBlock
	Items       Blocks // of a ListBlock
	Limit       int    // of a ListBlock; NoLimit shows all items
}

// NoLimit is the limit of a list or table that is shown in full.
const NoLimit = 0

// Table is rows of cells. A column whose header begins with '>' is aligned right.
type Table struct {
	Header []string
	Rows   []TableRow
	// Limit is the number of rows that are shown. More is the format of the line that stands for
	// the remaining rows, with one %s for their number.
	Limit int
	More  string
	// Total is a last row that is shown whatever the limit.
	Total []string
}

// TableRow is the cells of one row, and the sentences that are shown below it.
type TableRow struct{ Cells, Notes []string }

// Add appends a row without notes.
func (t *Table) Add(cells ...string) { t.Rows = append(t.Rows, TableRow{Cells: cells}) }

// Blocks is an answer, in the order in which to show it.
type Blocks []Block

// Headline appends a status word such as "LOST", and the sentence that follows it.
func (b *Blocks) Headline(word, format string, args ...any) {
	*b = append(*b, Block{Kind: HeadlineBlock, Label: word, Text: fmt.Sprintf(format, args...)})
}

// Text appends a paragraph.
func (b *Blocks) Text(indent int, format string, args ...any) {
	*b = append(*b, Block{Kind: TextBlock, Indent: indent, Text: fmt.Sprintf(format, args...)})
}

// Row appends labelled prose. A row without a label continues the one above.
func (b *Blocks) Row(indent int, label, format string, args ...any) {
	*b = append(*b, Block{Kind: RowBlock, Indent: indent, Label: label, Text: fmt.Sprintf(format, args...)})
}

// Command appends a command, or other text that must stay on one line, after a label.
func (b *Blocks) Command(indent int, label, command string) {
	*b = append(*b, Block{Kind: CommandBlock, Indent: indent, Label: label, Text: command})
}

// Verbatim appends lines that are already laid out.
func (b *Blocks) Verbatim(lines ...string) {
	for _, line := range lines {
		b.Command(0, "", line)
	}
}

// Table appends a table, unless it has no rows.
func (b *Blocks) Table(indent int, t Table) {
	if len(t.Rows) > 0 {
		*b = append(*b, Block{Kind: TableBlock, Indent: indent, Table: &t})
	}
}

// List appends at most limit items. If there are more, it adds a last item from the format more, which has one %s for
// the number of items left out.
func (b *Blocks) List(items Blocks, limit int, more string) {
	if len(items) > 0 {
		*b = append(*b, Block{Kind: ListBlock, Items: items, Limit: limit, Text: more})
	}
}

// Gap appends an empty line.
func (b *Blocks) Gap() { *b = append(*b, Block{Kind: GapBlock}) }

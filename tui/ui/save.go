package ui

import (
	"bufio"
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io"
	"iter"

	"kafsck/internal/visible"
	"kafsck/records/recordjson"
)

// Saver returns a function that writes the rows in order; a nil order means all.
func (r *Rows) Saver(format string, order []int32) func(io.Writer) error {
	return func(w io.Writer) error {
		return r.Write(w, format, func(yield func(int) bool) {
			for i := 0; order == nil && i < r.Count && yield(i); i++ {
			}
			for i := 0; i < len(order) && yield(int(order[i])); i++ {
			}
		})
	}
}

// Write writes the selected rows as CSV with a header ("csv") or as JSON Lines ("json").
func (r *Rows) Write(w io.Writer, format string, selected iter.Seq[int]) error {
	out := bufio.NewWriterSize(w, 64<<10)
	table := csv.NewWriter(out)
	writeRow := func(row int) error {
		data, err := json.Marshal(r.object(row))
		if err == nil {
			_, err = fmt.Fprintf(out, "%s\n", recordjson.Printable(data))
		}
		return err
	}
	if format == "csv" {
		_ = table.Write(r.names()) // out reports any error on the next write
		writeRow = func(row int) error {
			cells := r.Cells(row)
			for i := range cells {
				cells[i] = visible.Cell(cells[i])
			}
			return table.Write(cells)
		}
	}
	for row := range selected {
		if err := writeRow(row); err != nil {
			return err
		}
	}
	table.Flush()
	return out.Flush()
}

// JSONLine returns v as one line of JSON, or the text of the error.
func JSONLine(v any) string {
	data, err := json.Marshal(v)
	if err != nil {
		return visible.Escape(err.Error())
	}
	return string(recordjson.Printable(data))
}

// Extended adds the browser's own fields to a line of --json output. Where both the line and fields have a list, the
// elements are extended pairwise.
func Extended(line any, fields map[string]any) any {
	data, err := json.Marshal(line)
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber() // offsets may not fit in a float
	var object map[string]any
	if err != nil || decoder.Decode(&object) != nil {
		return line
	}
	for name, value := range fields {
		elements, isList := object[name].([]any)
		more, extendsList := value.([]map[string]any)
		if !isList || !extendsList {
			object[name] = value
			continue
		}
		for i := range min(len(elements), len(more)) {
			elements[i] = Extended(elements[i], more[i])
		}
	}
	return object
}

package receipt

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"kafsck/format/textfile"
)

// HeaderType is the "type" of a receipt's first line.
const HeaderType = "kafsck-restore-receipt"

// ErrNotReceipt is returned by Read for a file that does not begin like a receipt.
var ErrNotReceipt = errors.New("not a receipt of kafsck-restore")

type headerLine struct {
	Type    string `json:"type"`
	Version int    `json:"version"`
	Header
}

type partitionLine struct {
	Type string `json:"type"`
	Partition
}

type doubtLine struct {
	Type string `json:"type"`
	Doubt
}

type groupLine struct {
	Type string `json:"type"`
	Group
}

type summaryLine struct {
	Type       string `json:"type"`
	Partitions int    `json:"partitions"`
}

// MarshalJSON implements json.Marshaler.
func (r Run) MarshalJSON() ([]byte, error) {
	return fmt.Appendf(nil, "[%d,%d,%d]", r.Old, r.New, r.Count), nil
}

// UnmarshalJSON implements json.Unmarshaler.
func (r *Run) UnmarshalJSON(data []byte) error {
	var n []int64
	if err := json.Unmarshal(data, &n); err != nil || len(n) != 3 || n[0] < 0 || n[1] < 0 || n[2] < 1 {
		return errors.New("offsets must be [old, new, count]")
	}
	*r = Run{n[0], n[1], n[2]}
	return nil
}

// Write writes the receipt in the current version.
func (r *Receipt) Write(w io.Writer) error {
	out := bufio.NewWriter(w)
	lines := json.NewEncoder(out)
	if err := lines.Encode(headerLine{HeaderType, Version, r.Header}); err != nil {
		return err
	}
	for _, p := range r.Partitions {
		if err := lines.Encode(partitionLine{"partition", p}); err != nil {
			return err
		}
	}
	for _, d := range r.Doubts {
		if err := lines.Encode(doubtLine{"doubt", d}); err != nil {
			return err
		}
	}
	for _, g := range r.Groups {
		if err := lines.Encode(groupLine{"group", g}); err != nil {
			return err
		}
	}
	if err := lines.Encode(summaryLine{"summary", len(r.Partitions)}); err != nil {
		return err
	}
	return out.Flush()
}

// Read reads one receipt, which may be compressed, re-indented or in UTF-16. A truncated receipt is
// an error. For any other kind of file, Read returns ErrNotReceipt.
func Read(in io.Reader) (*Receipt, error) {
	text, err := textfile.NewReader(in)
	if err != nil {
		return nil, err
	}
	lines := json.NewDecoder(text)
	var head headerLine
	if err := lines.Decode(&head); head.Type != HeaderType {
		return nil, ErrNotReceipt
	} else if head.Version > Version {
		return nil, fmt.Errorf("the receipt has version %d, and this release reads version %d: use a newer release", head.Version, Version)
	} else if err != nil || head.Version < 1 {
		return nil, errors.New("line 1: the receipt's header is damaged")
	}
	r := &Receipt{Header: head.Header}
	for n := 2; ; n++ {
		done, err := r.readLine(lines)
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return nil, errors.New("the receipt is truncated; run kafsck-restore with --execute again to rewrite it")
		}
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", n, err)
		}
		if done {
			if _, err := lines.Token(); !errors.Is(err, io.EOF) {
				return nil, fmt.Errorf("line %d: text after the receipt's summary; give each receipt as a file of its own", n+1)
			}
			return r, nil
		}
	}
}

// readLine adds the next line to r and reports whether it was the summary.
func (r *Receipt) readLine(lines *json.Decoder) (done bool, err error) {
	var line struct {
		partitionLine
		Doubt
		Partitions int `json:"partitions"`
	}
	var text json.RawMessage
	if err := lines.Decode(&text); err != nil {
		return false, err
	}
	err = json.Unmarshal(text, &line)
	switch line.Type {
	case "group":
		r.Groups = append(r.Groups, Group{})
		return false, json.Unmarshal(text, &r.Groups[len(r.Groups)-1])
	case "partition":
		if err == nil {
			err = line.check()
		}
		r.Partitions = append(r.Partitions, line.Partition)
		return false, err
	case "doubt":
		r.Doubts = append(r.Doubts, line.Doubt)
		return false, err
	case "summary":
		if err == nil && line.Partitions != len(r.Partitions) {
			err = fmt.Errorf("the summary counts %d partitions, but the receipt has %d", line.Partitions, len(r.Partitions))
		}
		return true, err
	case "":
		if err == nil {
			err = errors.New("the line has no type")
		}
		return false, err
	}
	return false, nil // a line type of a later release
}

func (p *Partition) check() error {
	if p.Topic == "" || p.Number < 0 {
		return errors.New("a partition needs a topic and a number")
	}
	for _, r := range p.Ranges {
		if r.From != nil && r.To != nil && *r.From > *r.To {
			return fmt.Errorf("a range begins at offset %d, after its end %d", *r.From, *r.To)
		}
	}
	return nil
}

// Beside returns the path at which the receipt of an export or a plan is expected.
func Beside(file string) string { return filepath.Clean(file) + ".receipt" }

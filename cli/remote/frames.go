package remote

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
	"strings"
	"sync"

	"kafsck/internal/visible"
)

// An answer is the line answerMark, followed by frames. Each has a kind, a length, a CRC and its content. The last one is
// the reply. Text before and after the answer, such as a login banner, is ignored.
const (
	answerMark = "kafsck-answer-1"
	// absentMark takes the place of an answer if the node lacks this kafsck. The output of uname -sm follows it.
	absentMark = "kafsck-absent:"

	dataFrame     = 'D'
	progressFrame = 'P'
	replyFrame    = 'R'

	maxFrame  = 1 << 20
	maxBanner = 1 << 20
)

type frameHeader struct {
	Kind        byte
	Length, CRC uint32
}

// Progress is how many bytes of its work a node has done.
type Progress struct{ Done, Total int64 }

// Answer writes the answer of a node. Several goroutines may use it.
type Answer struct {
	mu  sync.Mutex
	out io.Writer
}

// BeginAnswer begins an answer on standard output.
func BeginAnswer(out io.Writer) (*Answer, error) {
	_, err := fmt.Fprintf(out, "\n%s\n", answerMark)
	return &Answer{out: out}, err
}

// Write sends a part of a bundle.
func (a *Answer) Write(p []byte) (n int, err error) {
	for part := range slices.Chunk(p, maxFrame) {
		if err := a.send(dataFrame, part); err != nil {
			return n, err
		}
		n += len(part)
	}
	return n, nil
}

// Report sends the progress, which also shows that the connection is alive.
func (a *Answer) Report(p Progress) error { return a.sendJSON(progressFrame, p) }

// End sends the reply.
func (a *Answer) End(reply any) error { return a.sendJSON(replyFrame, reply) }

func (a *Answer) sendJSON(kind byte, value any) error {
	content, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return a.send(kind, content)
}

func (a *Answer) send(kind byte, content []byte) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if err := binary.Write(a.out, binary.BigEndian, frameHeader{kind, uint32(len(content)), crc32.ChecksumIEEE(content)}); err != nil {
		return err
	}
	_, err := a.out.Write(content)
	return err
}

// Absent is the error of a node that lacks this build of kafsck.
type Absent struct {
	// System is the output of uname -sm.
	System string
}

func (*Absent) Error() string { return "it lacks this version of kafsck" }

// ErrNoAnswer means that the command has ended before kafsck began an answer. Another try may succeed.
var ErrNoAnswer = errors.New("it gave no answer")

var (
	errCut      = errors.New("the connection ended before the answer was complete")
	errDamaged  = errors.New("its answer arrived damaged, or mixed with other output")
	errTerminal = errors.New("a terminal changes its answer; leave -t out of --via")
)

// skipBanner reads up to the first frame.
func skipBanner(r *bufio.Reader) error {
	other := ErrNoAnswer
	for read := 0; read < maxBanner; {
		raw, err := r.ReadSlice('\n')
		read += len(raw)
		line := string(bytes.TrimSpace(raw))
		system, isAbsent := strings.CutPrefix(line, absentMark)
		switch {
		case (isAbsent || line == answerMark) && bytes.HasSuffix(raw, []byte("\r\n")):
			return errTerminal
		case isAbsent:
			return &Absent{System: system}
		case line == answerMark:
			return nil
		case line != "":
			other = fmt.Errorf("it answered with something else: %q", visible.Clip(line, 80))
		}
		if err != nil && err != bufio.ErrBufferFull {
			break
		}
	}
	return other
}

// readAnswer reads an answer into the call's Data and Reply.
func (c *Call) readAnswer(from io.Reader) error {
	r := bufio.NewReaderSize(from, 64<<10)
	if err := skipBanner(r); err != nil {
		return err
	}
	var content bytes.Buffer
	for {
		kind, err := readFrame(r, &content)
		switch {
		case err != nil:
		case kind == replyFrame:
			return json.Unmarshal(content.Bytes(), c.Reply)
		case kind == progressFrame:
			var p Progress
			err = json.Unmarshal(content.Bytes(), &p)
			c.Meter.report(p)
		case kind == dataFrame && c.Data != nil:
			c.Meter.move(content.Len())
			_, err = c.Data.Write(content.Bytes())
		default:
			err = errDamaged
		}
		if err != nil {
			return err
		}
	}
}

func readFrame(r io.Reader, content *bytes.Buffer) (kind byte, err error) {
	var h frameHeader
	if binary.Read(r, binary.BigEndian, &h) != nil {
		return 0, errCut
	}
	if h.Length > maxFrame {
		return 0, errDamaged
	}
	content.Reset()
	if _, err := io.CopyN(content, r, int64(h.Length)); err != nil {
		return 0, errCut
	}
	if crc32.ChecksumIEEE(content.Bytes()) != h.CRC {
		return 0, errDamaged
	}
	return h.Kind, nil
}

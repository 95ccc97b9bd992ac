package segment

// ahead reads the bytes after a window on another core, while those in the window are processed. Copying them out of
// the page cache takes at least as long as computing their CRC.
//
//	current   | room |====== seen ======|= rest =|     the window's bytes
//	spare     | room |====== being read ==========|     what follows them
//	spare     |   |= rest =|====== read ==========|     after turn: now current
//
// The rest is the start of a batch that continues after the window. It is copied in front of the new bytes, so that the
// batch is in one piece. If it is larger than the room, or damage moves the scan elsewhere, the new bytes are dropped
// and read again.
type ahead struct {
	current, spare []byte // each with aheadRoom bytes in front; nil when not wanted
	pos            int64  // the file position of what is being read into spare
	pending        bool   // a read is under way
	done           chan int
}

// aheadRoom in bytes: most batches are far smaller than Kafka's limit of 1 MiB.
const aheadRoom = 256 << 10

// readAhead makes the window read ahead from now on.
func (w *window) readAhead(mem *buffers) {
	n := len(w.buf) + aheadRoom
	w.ahead = ahead{current: sized(&mem.current, n), spare: sized(&mem.spare, n), done: make(chan int, 1)}
	w.buf = w.ahead.current[aheadRoom:]
}

// start begins to read what lies after a full window.
func (w *window) start() {
	a := &w.ahead
	end := w.pos + int64(w.n)
	if a.spare == nil || a.pending || w.careful || w.n < len(w.buf) || end == w.size {
		return
	}
	a.pos, a.pending = end, true
	p := a.spare[aheadRoom:]
	p = p[:min(int64(len(p)), w.size-end)]
	go func(done chan<- int) {
		n, _ := w.r.ReadAt(p, end) // a later read reports the error, if these bytes are needed
		done <- n
	}(a.done)
}

// turn makes what was read ahead the window, with pos as its first byte, and reports
// whether it could.
func (w *window) turn(pos int64) bool {
	a := &w.ahead
	if !a.pending {
		return false
	}
	n := w.settle()
	rest := w.from(pos)
	skip := max(pos-a.pos, 0)
	if skip >= int64(n) || len(rest) > aheadRoom || skip == 0 && pos+int64(len(rest)) != a.pos {
		return false
	}
	a.current, a.spare = a.spare, a.current
	begin := aheadRoom + int(skip) - len(rest)
	copy(a.current[begin:], rest)
	w.buf, w.pos, w.n = a.current[begin:], pos, len(rest)+n-int(skip)
	w.read += int64(n)
	return true
}

// settle waits for the read that is under way, if there is one.
func (w *window) settle() int {
	if !w.ahead.pending {
		return 0
	}
	w.ahead.pending = false
	return <-w.ahead.done
}

// Package logseek finds an offset, a time, a leader epoch or a byte position in the segments of a
// log without reading all of it.
//
// [Log.Seek] returns the frames around a [Target]; [Log.After] and [Log.Before] extend such a
// window. Index files only make a seek faster: every position taken from one is checked against the
// .log, and the segment is read from its start if the index is wrong. [IndexShape], [IndexEntries]
// and [LastIndexed] report what an index says, unchecked.
//
// A failed read is a *segment.ReadError with the file's path, or the error of the context.
package logseek

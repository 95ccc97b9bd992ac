// Package headers finds and corrects wrong values in batch headers.
//
// A batch's CRC does not cover its base offset or its leader epoch. If a flipped bit in one of them were
// trusted, an intact replica would seem to diverge from the others. [Corrector] therefore compares each
// batch with its neighbours. [Corrector.FindAstray] handles base offsets that the neighbours prove wrong
// but cannot reconstruct.
package headers

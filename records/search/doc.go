// Package search finds records in log segments, for grep, stats, dump --where, export --where and the browser.
//
// A [Matcher] tests one batch at a time. It looks for the literal texts of the query in the decompressed batch, and decodes
// the records only if they are there.
//
// A [Reader] runs matchers on all cores. It cuts its files into chunks at fixed positions. For each chunk, a worker
// looks for intact batches that begin in it, and tests them. A worker cannot know whether such a batch belongs to the log
// or lies inside another one. So the caller's goroutine follows the log with the ordinary scanner of package segment, and
// uses a worker's result only where the scanner arrives at that batch. It tests everything else itself: damaged or very
// large batches, and messages of the old formats. The results are therefore those of a plain loop, in the same order.
//
// What cannot be searched is reported as a [Gap], or as [Untested] records.
package search

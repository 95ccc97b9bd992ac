// Package state holds what the browser's screens share: the [Session] with the results so far, the
// [Subject] of a partition's screens, and the routes by which one screen opens another.
package state

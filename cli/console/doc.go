// Package console holds the state of the process that every verb needs. App has the streams, the
// global flags and the exit code so far. The package also draws progress bars, and creates the
// output files that a user names.
package console

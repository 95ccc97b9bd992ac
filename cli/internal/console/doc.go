// Package console holds what every verb needs of its process: App has the streams, the global flags
// and the exit bits so far. It also draws progress bars, and creates the files that a user names.
package console

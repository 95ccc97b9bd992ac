// Package restart prints what happens when a broker comes back: Starts for kafsck predict start, and
// Catchups for kafsck predict catchup, with the commands that set a throttle.
package restart

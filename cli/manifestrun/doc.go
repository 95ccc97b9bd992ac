// Package manifestrun hashes the inputs in parallel. Run writes or verifies a list for kafsck
// manifest, and Cite checks the list of --manifest before another verb starts.
package manifestrun

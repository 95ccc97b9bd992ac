// Package blocktable caches the blocks of a log in about 16 bytes each, so that comparing replicas does not
// have to read their segments a second time.
package blocktable

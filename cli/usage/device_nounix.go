//go:build !unix

package usage

func sameFileSystem(a, b string) bool { return false }

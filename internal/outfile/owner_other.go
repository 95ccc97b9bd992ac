//go:build !unix

package outfile

func ownerOf(string) (uid, gid int) { return 0, 0 }

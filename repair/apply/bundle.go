package apply

import (
	"io"
	"os"
	"path/filepath"

	"kafsck/format/bundle"
	"kafsck/internal/rofs"
)

// bundleFS is the members of an open bundle.
type bundleFS struct {
	rofs.FS
	io.Closer
}

// openBundle opens a root that is a bundle. Its members are the inputs.
func openBundle(host string) (rofs.FS, error) {
	f, err := os.Open(host)
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err != nil {
		f.Close()
		return nil, err
	}
	b, err := bundle.Open(io.NewSectionReader(f, 0, info.Size()), filepath.Base(host))
	if err != nil {
		f.Close()
		return nil, refused("%s: %v; nothing was written", host, err)
	}
	return bundleFS{rofs.FromFS(b.Members()), f}, nil
}

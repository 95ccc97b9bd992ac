package folder

import (
	"crypto/sha256"
	"encoding/hex"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"kafsck/format/archive"
	"kafsck/format/bundle"
)

// endBytes is how much of each end of a file its checksum covers. A bundle ends with the SHA-256 of all its bytes, so
// that identifies it. Copies of log directories are too large to be read again by every command.
const endBytes = 4 << 10

// fingerprint identifies the content of a file.
type fingerprint struct {
	Size int64 `json:"size"`
	// Ends is the SHA-256 of the first and the last endBytes.
	Ends string `json:"ends"`
}

// fingerprintOf returns the fingerprint of the first size bytes of a file.
func fingerprintOf(path string, size int64) (fingerprint, error) {
	file, err := os.Open(path)
	if err != nil {
		return fingerprint{}, err
	}
	defer file.Close()
	sum := sha256.New()
	end := make([]byte, min(size, endBytes))
	for _, at := range []int64{0, size - int64(len(end))} {
		if _, err := file.ReadAt(end, at); err != nil {
			return fingerprint{}, err
		}
		sum.Write(end)
	}
	return fingerprint{size, hex.EncodeToString(sum.Sum(nil))}, nil
}

// isStartOf reports whether a file begins with this content. It has grown if it was first read while being copied.
func (f fingerprint) isStartOf(path string) bool {
	now, err := fingerprintOf(path, max(f.Size, 0))
	return err == nil && now == f
}

// filesBelow returns the regular files at or below a path, without hidden ones, which copying tools leave for a while.
// It passes over what cannot be listed, since the command reports that when it reads its inputs.
func filesBelow(root string) map[string]fs.FileInfo {
	files := map[string]fs.FileInfo{}
	_ = filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
		isHidden := strings.HasPrefix(filepath.Base(path), ".")
		switch {
		case err != nil:
		case isHidden && e.IsDir():
			return fs.SkipDir
		case !isHidden:
			if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
				files[path] = info
			}
		}
		return nil
	})
	return files
}

func isBundle(path string) bool { return strings.HasSuffix(path, bundle.Extension) }

// bundleCheck checks all bytes of a bundle against its own checksum, and reports whether it only adds records or
// details to another.
type bundleCheck func(path string, size int64) (isSupplement bool, err error)

// checkAndKeepOpen leaves the bundles open, so that the command does not verify them again.
func checkAndKeepOpen(opener *archive.Opener) bundleCheck {
	return func(path string, _ int64) (bool, error) {
		tree, err := opener.Dir(path)
		if err != nil {
			return false, err
		}
		b := archive.BundleOf(tree)
		return b != nil && b.Supplement, nil
	}
}

// checkBundle is a bundleCheck that closes the bundle again.
func (m *memo) checkBundle(path string, size int64) (isSupplement bool, err error) {
	file, err := os.Open(path)
	if err != nil {
		return false, err
	}
	defer file.Close()
	b, err := bundle.OpenWith(io.NewSectionReader(file, 0, size), filepath.Base(path), m)
	return err == nil && b.Supplement, err
}

package historytest

import (
	"archive/zip"
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/klauspost/compress/zstd"
)

// The positions of some fields in the header of a batch.
const (
	lengthAt = 8
	epochAt  = 12
	magicAt  = 16
	crcAt    = 17
	crcEnd   = 21
)

// isKept reports whether a file of prestart on a broker has the batch of a record. Those files have batches as Kafka wrote them.
func isKept(root string, r Record) (bool, error) {
	for _, pattern := range []string{"prestart-*", "d?/prestart-*"} {
		files, err := filepath.Glob(filepath.Join(root, pattern))
		if err != nil {
			return false, err
		}
		for _, file := range files {
			content, err := os.ReadFile(file)
			if err != nil || hasBatch(content, r.BatchHeader) {
				return err == nil, err
			}
		}
	}
	return false, nil
}

// isInFolders reports whether any file or bundle in some folders has the batch of a record.
func isInFolders(folders []string, partition string, r Record) (found bool, err error) {
	visit := func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || found {
			return err
		}
		content, err := unpacked(path)
		found = hasBatch(content, r.BatchHeader) || (strings.Contains(path, partition) && hasCleanedBatch(content, r.BatchHeader))
		return err
	}
	for _, folder := range folders {
		if err := filepath.WalkDir(folder, visit); err != nil {
			return false, err
		}
	}
	return found, nil
}

// unpacked returns the content of a file, followed by the batches in it if it is a bundle.
func unpacked(path string) ([]byte, error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	bundle, err := zip.NewReader(bytes.NewReader(content), int64(len(content)))
	if err != nil {
		return content, nil // It is no bundle.
	}
	bundle.RegisterDecompressor(zstd.ZipMethodWinZip, zstd.ZipDecompressor())
	for _, member := range bundle.File {
		if filepath.Ext(member.Name) != ".raw" {
			continue
		}
		reader, err := member.Open()
		if err != nil {
			return nil, err
		}
		raw, err := io.ReadAll(reader)
		if err != nil {
			return nil, err
		}
		content = append(content, raw...)
	}
	return content, nil
}

// hasBatch reports whether a header is followed by the bytes that its length and its CRC ask for.
func hasBatch(content, header []byte) bool {
	return len(header) > 0 && hasIntactBatch(content, header, func([]byte) bool { return true })
}

// hasCleanedBatch is hasBatch for a batch that a cleaner may have rewritten, which keeps its base offset and its epoch.
func hasCleanedBatch(content, header []byte) bool {
	return len(header) > 0 && hasIntactBatch(content, header[:lengthAt], func(batch []byte) bool {
		return bytes.Equal(batch[epochAt:magicAt], header[epochAt:magicAt])
	})
}

func hasIntactBatch(content, prefix []byte, isWanted func(batch []byte) bool) bool {
	for {
		at := bytes.Index(content, prefix)
		if at < 0 || len(content)-at < crcEnd {
			return false
		}
		batch := content[at:]
		size := epochAt + int(binary.BigEndian.Uint32(batch[lengthAt:]))
		fits := crcEnd < size && size <= len(batch)
		if fits && isWanted(batch) && crc32.Checksum(batch[crcEnd:size], crc32.MakeTable(crc32.Castagnoli)) == binary.BigEndian.Uint32(batch[crcAt:]) {
			return true
		}
		content = batch[1:]
	}
}

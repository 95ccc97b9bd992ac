package clientconfig

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/jcmturner/gokrb5/v8/config"
)

// maxIncludeDepth ends a file that includes itself.
const maxIncludeDepth = 8

// includedName matches the files that "includedir" reads.
var includedName = regexp.MustCompile(`^[\w-]+$|^[^.].*\.conf$`)

// sections holds the lines of a krb5.conf and of the files that it includes, by the header of their section.
type sections map[string][]string

// readRealms reads a krb5.conf as Java does. The library follows no includes, keeps only the last [realms] section,
// lets the last value of a setting win, and does not look for KDCs in DNS by default.
func readRealms(path string) (*config.Config, error) {
	all := sections{}
	if err := all.read(path, 0); err != nil {
		return nil, err
	}
	const defaults = "[libdefaults]"
	all[defaults] = append(all[defaults], "dns_lookup_kdc = true")
	slices.Reverse(all[defaults])
	var lines []string
	for header, body := range all {
		lines = slices.Concat(lines, []string{header}, body)
	}
	realms, err := config.NewFromString(strings.Join(lines, "\n"))
	if _, minor := errors.AsType[config.UnsupportedDirective](err); err != nil && !minor {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return realms, nil
}

func (s sections) read(path string, depth int) error {
	text, err := readFile(path)
	if depth > maxIncludeDepth {
		err = errors.New(path + " includes itself")
	}
	if err != nil {
		return err
	}
	header := "[none]"
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)
		word, rest, _ := strings.Cut(line, " ")
		switch rest = strings.TrimSpace(rest); {
		case word == "include":
			err = s.read(rest, depth+1)
		case word == "includedir":
			err = s.readFolder(rest, depth+1)
		case strings.HasPrefix(line, "["):
			header = line
		case !strings.HasPrefix(line, "dns_canonicalize_hostname"): // the library refuses "fallback", and never uses the value
			s[header] = append(s[header], line)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (s sections) readFolder(path string, depth int) error {
	entries, err := os.ReadDir(path)
	for _, e := range entries {
		if err == nil && !e.IsDir() && includedName.MatchString(e.Name()) {
			err = s.read(filepath.Join(path, e.Name()), depth)
		}
	}
	return err
}

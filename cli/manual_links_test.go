package cli

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	// contributorPages are in docs, but not part of the manual.
	contributorPages = []string{"docs/ARCHITECTURE.md", "docs/adr", "docs/formats"}
	// installedFiles is what make install and the release packages have of the source tree.
	installedFiles = []string{"README.md", "docs", "deploy", "conformance/java/PutBack.java"}

	pageLink    = regexp.MustCompile(`\]\(([^) ]+)\)`)
	pageHeading = regexp.MustCompile(`(?m)^#+ (.*)`)
	notInAnchor = regexp.MustCompile(`[^\pL\pN _-]`)
	namedPage   = regexp.MustCompile(`\b(?:docs|deploy|bench)/[\w/-]+\.md$`)
)

// isAmong reports whether a path from sourceFiles is one of the names, or below one.
func isAmong(path string, names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(path+"/", "../"+name+"/") })
}

func isManualPage(page string) bool {
	return isAmong(page, installedFiles...) && !isAmong(page, "docs/reference") && !isAmong(page, contributorPages...)
}

// A link must work in the source tree, and in an installation if its page is installed.
func TestManualLinks(t *testing.T) {
	anchors := map[string]bool{}
	prose := map[string]string{}
	for _, page := range sourceFiles(t, ".md") {
		prose[page] = codeBlock.ReplaceAllString(fileText(t, page), "")
		for _, m := range pageHeading.FindAllStringSubmatch(prose[page], -1) {
			anchors[page+"#"+strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-")] = true
		}
	}
	for page, text := range prose {
		for _, m := range pageLink.FindAllStringSubmatch(text, -1) {
			if strings.Contains(m[1], "://") {
				continue
			}
			file, anchor, _ := strings.Cut(m[1], "#")
			target := page
			if file != "" {
				target = filepath.ToSlash(filepath.Join(filepath.Dir(page), file))
			}
			if _, err := os.Stat(target); err != nil || anchor != "" && !anchors[target+"#"+anchor] {
				t.Errorf("%s: broken link %s", page, m[1])
			} else if isAmong(page, installedFiles...) && !isAmong(target, installedFiles...) {
				t.Errorf("%s: %s is not installed with this page; name it without a link", page, m[1])
			}
		}
	}
}

func TestManualIsInstalled(t *testing.T) {
	if !strings.Contains(fileText(t, "../Makefile"), "tar -cf - "+strings.Join(installedFiles, " ")+" |") {
		t.Errorf("make install does not copy exactly %v", installedFiles)
	}
	release := fileText(t, "../.goreleaser.yaml")
	for _, name := range installedFiles {
		if !strings.Contains(release, "- "+name+"\n") || !strings.Contains(release, "{src: "+name+", dst: /usr/share/doc/kafsck/"+name) {
			t.Errorf("the release archives or packages lack %s", name)
		}
	}
}

// Comments, scripts and configuration files name pages by their path from the root of the repository.
func TestManualPagesNamedInCodeExist(t *testing.T) {
	const maxPagePath = 60
	for _, path := range sourceFiles(t, ".go", ".py", ".sh", ".java", ".yml", ".yaml", ".service", ".txtar", ".md", "") {
		// Searching only the text before each ".md" is far quicker than searching the whole file.
		parts := strings.Split(fileText(t, path), ".md")
		for _, before := range parts[:len(parts)-1] {
			page := namedPage.FindString(before[max(0, len(before)-maxPagePath):] + ".md")
			if _, err := os.Stat("../" + page); err != nil {
				t.Errorf("%s names %s, which does not exist", path, page)
			}
		}
	}
}

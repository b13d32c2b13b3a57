package main

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
)

// manual returns README.md, the manual and the files that it refers to, with paths under dir. The leading dots are
// removed from directory names, so that ls shows them.
func (r *release) manual(dir string) (files []file, err error) {
	for _, folder := range []string{".docs", ".deploy"} {
		tree, err := readTree(folder, folder)
		if err != nil {
			return nil, err
		}
		files = append(files, tree...)
	}
	files = slices.DeleteFunc(files, func(f file) bool { return forContributors(f.path) })
	for _, name := range []string{"README.md", "LICENSE"} {
		data, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		files = append(files, file{name, 0o644, data})
	}
	for i, f := range files {
		if path.Ext(f.path) == ".md" {
			f.data = relink(f)
		}
		files[i] = file{dir + "/" + strings.TrimPrefix(f.path, "."), f.mode, f.data}
	}
	return files, nil
}

// forContributors reports whether a path stays out of the packages, because it is of no use without a checkout: the
// build tools, the contributor pages, and the benchmark output that the charts are drawn from.
func forContributors(name string) bool { return contributorPath.MatchString(name) }

var (
	// relativeLink matches a link to a file, and captures its text, the path and the anchor.
	relativeLink = regexp.MustCompile(`\[([^\]]*)\]\(([\w./-]+)(#[^)]*)?\)`)
	// packagedPath matches the checkout paths that release.manual reads.
	packagedPath = regexp.MustCompile(`^(\.docs|\.deploy|README\.md|LICENSE)(/|$)`)
	// contributorPath matches the exceptions among those paths.
	contributorPath = regexp.MustCompile(`^(\.deploy/(Dockerfile|release)|\.docs/(dev|[^/]+\.txt))(/|$)`)

	withoutDots = strings.NewReplacer(".docs", "docs", ".deploy", "deploy")
)

// relink rewrites a page's links for the packaged layout. Links to files that are not packaged become plain text.
func relink(page file) []byte {
	return relativeLink.ReplaceAllFunc(page.data, func(link []byte) []byte {
		parts := relativeLink.FindSubmatch(link)
		text, to, anchor := parts[1], string(parts[2]), parts[3]
		if target := path.Join(path.Dir(page.path), to); !packagedPath.MatchString(target) || forContributors(target) {
			return text
		}
		return fmt.Appendf(nil, "[%s](%s%s)", text, withoutDots.Replace(to), anchor)
	})
}

// readTree returns the files in a directory tree, in sorted order. In their paths, the root directory (from) is
// replaced by another one (to).
func readTree(from, to string) (files []file, err error) {
	tree := os.DirFS(from)
	err = fs.WalkDir(tree, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		data, err := fs.ReadFile(tree, name)
		files = append(files, file{to + "/" + name, 0o644, data})
		return err
	})
	return files, err
}

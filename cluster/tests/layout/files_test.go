package layout

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestEachPackageHasDocumentation(t *testing.T) {
	docs, packages := map[string]string{}, map[string]string{}
	for _, s := range sources(t) {
		if !strings.HasSuffix(s.name, "_test.go") {
			packages[s.dir] = s.head.Name.Name
			docs[s.dir] += s.head.Doc.Text()
		}
	}
	for dir, name := range packages {
		opening := "Package " + name + " "
		if name == "main" && strings.Contains(dir, "/") {
			opening = "Command " + filepath.Base(dir) + " "
		} else if name == "main" {
			opening = "Duva "
		}
		assert.True(t, strings.HasPrefix(docs[dir], opening), "%s: its comment begins %q; want %q", dir, strings.Split(docs[dir], "\n")[0], opening)
	}
}

// These directories of the top directory may have Go files, beside those whose names begin with a dot.
var top = []string{"actor", "cache", "cluster", "raft", "gossip", "resp", "persist", "config", "testdata"}

// The test ignores other files, because a server that was started here leaves dump.rdb, and that of a cluster n1 to n3.
func TestTopDirectoryHoldsTheDesignAndNoMore(t *testing.T) {
	for _, s := range sources(t) {
		if dir, _, _ := strings.Cut(filepath.ToSlash(s.dir), "/"); dir != "." {
			assert.Contains(t, top, dir, s.name)
		} else {
			assert.Contains(t, []string{"main.go", "main_test.go"}, filepath.Base(s.name))
		}
	}
	for _, name := range []string{"LICENSE", "README.md"} {
		assert.FileExists(t, filepath.Join(root, name)) // seed:A7
	}
}

// In these packages a reader cannot survey all files, so doc.go has a table from subjects to files.
func TestLargePackagesListTheirFiles(t *testing.T) {
	for _, dir := range []string{"cache", "cluster", "cluster/origin/origincache", "cluster/node", "cluster/session"} {
		doc, err := os.ReadFile(filepath.Join(root, dir, "doc.go"))
		require.NoError(t, err)
		named := regexp.MustCompile(`[\w/]+\.go\b`).FindAllString(string(doc), -1)
		for _, s := range sources(t) {
			if name := path.Base(s.name); s.dir == dir && !s.test && name != "doc.go" {
				assert.True(t, slices.Contains(named, name), "%s: add it to the files in doc.go", s.name)
			}
		}
		for _, name := range named {
			if !strings.Contains(name, "/") {
				assert.FileExists(t, filepath.Join(root, dir, name), "%s/doc.go names it", dir)
			}
		}
	}
}

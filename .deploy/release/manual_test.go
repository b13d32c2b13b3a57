//go:build !processes

package main

import (
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestThePackagedManualHasTheFilesThatItLinks(t *testing.T) {
	t.Chdir("../..")
	files, err := new(release).manual("top")
	require.NoError(t, err)
	present := map[string]bool{}
	for _, f := range files {
		require.False(t, present[f.path], "%s is there twice", f.path)
		for name := f.path; name != "."; name = path.Dir(name) {
			present[name] = true
		}
	}
	link, links := regexp.MustCompile(`\]\(([\w./-]+)[#)]`), 0
	for _, f := range files {
		for _, found := range link.FindAllSubmatch(f.data, -1) {
			if target := path.Join(path.Dir(f.path), string(found[1])); strings.HasSuffix(f.path, ".md") {
				assert.True(t, present[target], "%s links %s", f.path, target)
				links++
			}
		}
	}
	assert.Greater(t, links, 300)
	for _, name := range []string{"README.md", "LICENSE", "deploy/alerts.yaml", "deploy/dashboard.json"} {
		assert.True(t, present["top/"+name], name)
	}
	for name := range present {
		assert.NotRegexp(t, `^top/docs/(dev|.*\.txt)$`, name, "contributor pages and benchmark output stay out")
	}
}

package layout

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// judge returns the rule that an import breaks, or "" if it is allowed.
func judge(s source, imp string) string {
	own, inside := strings.CutPrefix(imp, "duva/")
	switch {
	case imp == "C":
		return "no cgo: one static binary, and no second memory to reason about"
	case inside && s.test:
		return "" // tests may import anything
	case inside && roomOf(own) != nil && roomOf(own).testOnly:
		return own + " is for tests only"
	case inside && !slices.Contains(roomOf(s.dir).may, own):
		return s.dir + " may import " + strings.Join(append([]string{"std"}, roomOf(s.dir).may...), ", ") + ": " + roomOf(s.dir).why
	case inside || !strings.Contains(strings.Split(imp, "/")[0], "."):
		return ""
	case !s.test:
		return "the program has no dependency but the standard library"
	case !strings.HasPrefix(imp, "github.com/stretchr/testify/"):
		return "tests use testify and nothing else"
	}
	return ""
}

func TestImportsFollowTheTable(t *testing.T) {
	for _, s := range sources(t) {
		if !assert.NotNil(t, roomOf(s.dir), "%s: %s is not a package of the design; add it to the table with its reason", s.name, s.dir) {
			continue
		}
		for _, imp := range imported(s.head) {
			assert.Empty(t, judge(s, imp), "%s imports %s", s.name, imp)
		}
	}
}

func TestTheImportRulesFindViolations(t *testing.T) {
	for _, tt := range []struct {
		dir, imp string
		test     bool
		want     string
	}{
		{"resp", "strings", false, ""},
		{"cache", "duva/resp", false, ""},
		{"resp", "duva/cache", false, "resp may import std: converts bytes to commands and back; has no client and no server"},
		{"cluster/node", "duva/cluster/netio", false, "cluster/node may import"},
		{"cluster/session", "duva/actor", false, "cluster/session may import std, cache,"},
		{"cluster/node", "duva/cluster/node/nodetest", false, "for tests only"},
		{"cluster/node", "duva/cluster/node/nodetest", true, ""},
		{"actor", "C", true, "no cgo"},
		{"actor", "golang.org/x/sys/unix", false, "no dependency"},
		{"actor", "github.com/stretchr/testify/assert", false, "no dependency"},
		{"actor", "github.com/stretchr/testify/assert", true, ""},
		{"actor", "golang.org/x/sync/errgroup", true, "testify and nothing else"},
	} {
		got := judge(source{dir: tt.dir, test: tt.test}, tt.imp)
		assert.Contains(t, got, tt.want, "%s imports %s", tt.dir, tt.imp)
		assert.Equal(t, tt.want == "", got == "", "%s imports %s: %s", tt.dir, tt.imp, got)
	}
}

func TestModuleNeedsTestifyAlone(t *testing.T) {
	text, err := os.ReadFile(root + "/go.mod")
	require.NoError(t, err)
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(strings.TrimPrefix(strings.TrimSpace(line), "require "))
		if strings.Contains(line, " v") && !strings.Contains(line, "// indirect") {
			assert.True(t, strings.HasPrefix(line, "github.com/stretchr/testify "), line)
		}
	}
}

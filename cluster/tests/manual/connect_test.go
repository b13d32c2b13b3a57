//go:build processes && clients && unix

package manual

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
)

// fenced returns the blocks of a page that have code in a language.
func fenced(page, language string) (blocks []string) {
	for _, m := range regexp.MustCompile("(?s)```"+language+"\n(.*?)```").FindAllStringSubmatch(page, -1) {
		blocks = append(blocks, m[1])
	}
	return blocks
}

// withClient returns a program in which a snippet replaces the line that creates the client.
func withClient(program, snippet string) string {
	comment := regexp.MustCompile(`// Also import .*`).FindString(snippet)
	imports := regexp.MustCompile(`"\S+"`).FindAllString(comment, -1)
	program = strings.Replace(program, "import (", "import ("+strings.Join(imports, "\n"), 1)
	return regexp.MustCompile(`.*\bclient :?= .*`).ReplaceAllLiteralString(program, snippet)
}

// TestClientsConnectAsTheManualSays runs the servers and the programs of connect.md from its text.
func TestClientsConnectAsTheManualSays(t *testing.T) {
	for _, tt := range []struct{ language, suffix, install, run string }{
		{"python", "py", "python3 -m pip install --quiet --no-compile --target . redis==8.2.1", "python3"},
		{"js", "mjs", "npm install --silent --prefix . ioredis@6.2.0", "node"},
		{"go", "go", "go mod init example && go get github.com/redis/go-redis/v9@v9.24.1", "go run"},
	} {
		t.Run(tt.language, func(t *testing.T) {
			page, dir := onFreePorts(t, pages(t)[".docs/connect.md"]), t.TempDir()
			require.NoError(t, os.Symlink(porttest.Program(t), filepath.Join(dir, "duva")))
			script := fmt.Sprintf("cd %q && (%s) >&2 || exit\nexport PATH=$PWD:$PATH\n", dir, tt.install)
			script += fenced(page, "sh")[0]
			blocks := fenced(page, tt.language)
			for i, program := range blocks {
				if i > 0 {
					program = withClient(blocks[0], program)
				}
				name := fmt.Sprintf("example%d.%s", i, tt.suffix)
				require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(program), 0o644))
				script += fmt.Sprintf("%s %s 2> errors || cat errors\n", tt.run, name)
			}
			assert.Equal(t, slices.Repeat([]string{"hello"}, 4), paste(t, script+"kill -9 $(jobs -p)"))
		})
	}
}

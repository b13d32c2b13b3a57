package manual

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/tests/porttest"
)

func TestMain(m *testing.M) { porttest.Main(m) }

// top is the top directory of the repository. All names of files are relative to it.
const top = "../../.."

var repository = os.DirFS(top)

// read returns the texts of all files whose names fit a regular expression.
func read(t *testing.T, pattern string) map[string]string {
	wanted, texts := regexp.MustCompile(pattern), map[string]string{}
	require.NoError(t, fs.WalkDir(repository, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && (d.Name() == ".git" || d.Name() == "node_modules"):
			return fs.SkipDir
		case d.IsDir() || !wanted.MatchString(name):
			return nil
		}
		text, err := fs.ReadFile(repository, name)
		texts[name] = string(text)
		return err
	}))
	require.NotEmpty(t, texts, pattern)
	return texts
}

func pages(t *testing.T) map[string]string { return read(t, `\.md$`) }

func frontPage(t *testing.T) string { return read(t, `^README\.md$`)["README.md"] }

var (
	code        = regexp.MustCompile("(?m)^    .*|`[^`\n]*`")
	link        = regexp.MustCompile(`\]\(([^)#]*)#?([^)]*)\)`)
	heading     = regexp.MustCompile(`(?m)^#+ (.*)`)
	punctuation = regexp.MustCompile(`[^\w -]`)
)

// target is the end of a link. anchor is empty if the link leads to a whole file.
type target struct{ file, anchor string }

// targets returns the links of a page that stay within the repository.
func targets(name, text string) (all []target) {
	for _, m := range link.FindAllStringSubmatch(code.ReplaceAllString(text, ""), -1) {
		switch file, anchor := m[1], m[2]; {
		case file == "":
			all = append(all, target{name, anchor})
		case !strings.Contains(file, "://"):
			all = append(all, target{path.Join(path.Dir(name), file), anchor})
		}
	}
	return all
}

// anchors returns the names by which links reach the headings of a page, by the rules of GitHub.
func anchors(text string) (all []string) {
	for _, m := range heading.FindAllStringSubmatch(text, -1) {
		all = append(all, strings.ReplaceAll(punctuation.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-"))
	}
	return all
}

func TestLinksLeadToFilesAndHeadings(t *testing.T) {
	all := pages(t)
	for name, text := range all {
		for _, to := range targets(name, text) {
			_, err := fs.Stat(repository, to.file)
			if assert.NoError(t, err, "a link in %s", name) && to.anchor != "" {
				assert.Contains(t, anchors(all[to.file]), to.anchor, "%s links to a heading of %s", name, to.file)
			}
		}
	}
}

func TestTheFrontPageLeadsToEachPage(t *testing.T) {
	text := frontPage(t)
	linked := map[string]bool{".docs/README.md": true} // it leads back to the front page
	for _, to := range targets("README.md", text) {
		linked[to.file] = true
	}
	const index = ".docs/reference/README.md"
	for _, to := range targets(index, pages(t)[index]) {
		linked[to.file] = true
	}
	for name := range read(t, `^\.docs/.*\.md$`) {
		assert.True(t, linked[name], "neither README.md nor %s has a link to %s", index, name)
	}
}

// TestCodeNamesPagesThatExist finds comments and messages that name a page which has moved.
func TestCodeNamesPagesThatExist(t *testing.T) {
	all, named := pages(t), regexp.MustCompile(`(?:\.docs|\.ci|\b(?:actor|cache|cluster|config|gossip|persist|raft|resp|testdata))/[\w/-]+\.md\b`)
	for name, text := range read(t, `\.go$|^\.deploy/|^\.ci/`) {
		for line := range strings.Lines(text) {
			if !strings.Contains(line, ".md") { // the pattern is slow
				continue
			}
			for _, page := range named.FindAllString(line, -1) {
				_, exists := all[page]
				assert.True(t, exists, "%s names the page %s, which does not exist", name, page)
			}
		}
	}
}

// TestCommandsCanBePasted is needed because zsh, the shell of macOS, passes a comment behind a command to the command.
func TestCommandsCanBePasted(t *testing.T) {
	commented := regexp.MustCompile(`(?m)^    +[^#\s].* # .*`)
	for name, text := range pages(t) {
		assert.Empty(t, commented.FindAllString(text, -1), name)
	}
}

// id matches the id of a requirement, an invariant or a scenario, such as seed:C10.
const id = `\b(?:seed|raft|gossip|cluster|types|conv|scripts|origin|ops):[A-Z]{1,2}[0-9]+\b`

// TestEachIDIsExplained looks up every id that a Go file or a mutant cites in the tables of the pages.
func TestEachIDIsExplained(t *testing.T) {
	simtest.Slow(t)
	row, cited := regexp.MustCompile("(?m)^\\| `("+id+")` \\|"), regexp.MustCompile(id)
	explained := map[string]bool{}
	for name, text := range pages(t) {
		for _, m := range row.FindAllStringSubmatch(text, -1) {
			assert.False(t, explained[m[1]], "%s explains %s a second time", name, m[1])
			explained[m[1]] = true
		}
	}
	for name, text := range read(t, `\.go$|/mutants/.*\.txt$`) {
		for _, found := range cited.FindAllString(text, -1) {
			assert.True(t, explained[found], "%s cites %s: explain it in testdata/ids.md", name, found)
		}
	}
}

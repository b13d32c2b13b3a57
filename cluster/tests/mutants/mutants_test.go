package mutants

import (
	"flag"
	"fmt"
	"go/ast"
	"go/build"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var (
	chosen   = flag.String("mutants", "", "mutants to run: all, named, unnamed, promises, changed, unchanged, or names with commas")
	since    = flag.String("mutants.since", "HEAD", "the git revision after which a function counts as changed")
	bases    = flag.Int("mutants.bases", 0, "run the tests with seeds for every mutant, from this many first seeds, and count the seeds that they need")
	records  = flag.Bool("mutants.record", false, "write the test that finds a mutant into its first line")
	lists    = flag.Bool("mutants.list", false, "only print the names of the chosen mutants")
	maxSeeds = flag.Int("mutants.seeds", 256, "number of seeds to try for a mutant")
)

const root = "../../.."

// mutant is a fault that some test must find.
type mutant struct {
	name     string
	file     string // the path of the patched file in the module
	why      string
	old, new string // the lines to replace, and their replacement
	test     namedTest
}

func (m *mutant) dir() string { return path.Dir(m.file) }

// parse reads the mutants of a text. The package comment describes the format.
func parse(text string) (all []mutant, err error) {
	var m *mutant
	for n, line := range strings.Split(text, "\n") {
		head, isHead := strings.CutPrefix(line, "== ")
		switch {
		case isHead:
			words := strings.Fields(head)
			if len(words) != 2 && len(words) < 4 {
				return nil, fmt.Errorf("line %d: want: == name file [directory test [flag ...]]", n+1)
			}
			all = append(all, mutant{name: words[0], file: words[1]})
			m = &all[len(all)-1]
			if len(words) >= 4 {
				m.test = namedTest{dir: words[2], name: words[3], flags: words[4:]}
			}
		case line == "":
			m = nil
		case m == nil:
			return nil, fmt.Errorf("line %d: %q belongs to no mutant", n+1, line)
		case line[0] == ' ':
			m.old += line[1:] + "\n"
			m.new += line[1:] + "\n"
		case line[0] == '-':
			m.old += line[1:] + "\n"
		case line[0] == '+':
			m.new += line[1:] + "\n"
		default:
			m.why += line + "\n"
		}
	}
	return all, nil
}

// apply returns the source with the patch.
func (m *mutant) apply(source string) (string, error) {
	source = "\n" + source
	if m.why == "" || m.old == "" || m.old == m.new {
		return "", fmt.Errorf("%s has no description or changes nothing", m.name)
	}
	at := strings.Index(source, "\n"+m.old)
	if at < 0 {
		return "", fmt.Errorf("%s: %s does not contain the lines to patch", m.name, m.file)
	}
	if strings.Contains(source[at+1:], "\n"+m.old) {
		return "", fmt.Errorf("%s: %s contains the lines to patch more than once", m.name, m.file)
	}
	return source[1:at+1] + m.new + source[at+1+len(m.old):], nil
}

func (m *mutant) source() (string, error) {
	text, err := os.ReadFile(filepath.Join(root, m.file))
	if err != nil {
		return "", err
	}
	return m.apply(string(text))
}

// mutants returns all mutants in testdata.
func mutants(t *testing.T) (all []mutant) {
	files, err := filepath.Glob("testdata/*.txt")
	require.NoError(t, err)
	for _, name := range files {
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		some, err := parse(string(text))
		require.NoError(t, err, name)
		all = append(all, some...)
	}
	return all
}

// A patch that does not apply exactly once, or does not compile, tests nothing. The types are checked only with -mutants, because that
// takes some seconds.
func TestEachMutantAppliesOnceAndCompiles(t *testing.T) {
	names, rest := map[string]bool{}, map[string][]mutant{}
	for _, m := range mutants(t) {
		assert.False(t, names[m.name], "two mutants have the name %s", m.name)
		names[m.name] = true
		if _, err := m.source(); assert.NoError(t, err) {
			rest[m.dir()] = append(rest[m.dir()], m)
		}
	}
	assert.GreaterOrEqual(t, len(names), 60)
	if *chosen == "" || *lists {
		return
	}
	if build.Default.GOROOT == "" { // a binary that was built with -trimpath does not know GOROOT
		root, err := exec.Command("go", "env", "GOROOT").Output()
		require.NoError(t, err)
		build.Default.GOROOT = strings.TrimSpace(string(root))
	}
	c := &compiler{positions: token.NewFileSet(), std: importer.Default(), known: map[string]*types.Package{}, parsed: map[string]map[string]*ast.File{}}
	for dir, some := range rest {
		for len(some) > 0 {
			some = c.checkSome(t, dir, some)
		}
	}
}

// checkSome compiles as many mutants together as change different lines, and returns the others.
func (c *compiler) checkSome(t *testing.T, dir string, all []mutant) (others []mutant) {
	texts, together := map[string]string{}, []mutant{}
	for _, m := range all {
		text, ok := texts[m.file]
		if !ok {
			read, err := os.ReadFile(filepath.Join(root, m.file))
			require.NoError(t, err)
			text = string(read)
		}
		if text, err := m.apply(text); err == nil {
			texts[m.file], together = text, append(together, m)
		} else {
			others = append(others, m)
		}
	}
	if c.check(dir, texts) == nil {
		return others
	}
	for _, m := range together { // find the mutant that does not compile
		text, err := m.source()
		require.NoError(t, err)
		assert.NoError(t, c.check(dir, map[string]string{m.file: text}), m.name)
	}
	return others
}

// compiler checks the types of this module's packages. It writes no files.
type compiler struct {
	positions *token.FileSet
	std       types.Importer
	known     map[string]*types.Package
	parsed    map[string]map[string]*ast.File // syntax trees by package and file name
}

// Import implements types.Importer. For packages of this module it checks only the declarations.
func (c *compiler) Import(name string) (*types.Package, error) {
	dir, own := strings.CutPrefix(name, "duva/")
	if !own {
		return c.std.Import(name)
	}
	if p := c.known[name]; p != nil {
		return p, nil
	}
	files, err := c.files(dir)
	if err != nil {
		return nil, err
	}
	config := types.Config{Importer: c, IgnoreFuncBodies: true}
	p, err := config.Check(name, c.positions, inOrder(files), nil)
	c.known[name] = p
	return p, err
}

func (c *compiler) files(dir string) (map[string]*ast.File, error) {
	if files := c.parsed[dir]; files != nil {
		return files, nil
	}
	p, err := build.ImportDir(filepath.Join(root, dir), 0)
	if err != nil {
		return nil, err
	}
	files := map[string]*ast.File{}
	for _, name := range p.GoFiles {
		if files[name], err = parser.ParseFile(c.positions, filepath.Join(root, dir, name), nil, 0); err != nil {
			return nil, err
		}
	}
	c.parsed[dir] = files
	return files, nil
}

// inOrder returns files by their names. In some other orders, package types takes correct types for recursive ones.
func inOrder(files map[string]*ast.File) (all []*ast.File) {
	for _, name := range slices.Sorted(maps.Keys(files)) {
		all = append(all, files[name])
	}
	return all
}

// check checks the types of a package after some of its files have been replaced by texts.
func (c *compiler) check(dir string, texts map[string]string) error {
	files, err := c.files(dir)
	if err != nil {
		return err
	}
	files = maps.Clone(files)
	for file, text := range texts {
		if files[path.Base(file)], err = parser.ParseFile(c.positions, file, text, 0); err != nil {
			return err
		}
	}
	_, err = (&types.Config{Importer: c}).Check("duva/"+dir, c.positions, inOrder(files), nil)
	return err
}

func TestTheFormatIsChecked(t *testing.T) {
	good := "== a b/c.go\nIt counts\nwrong.\n \tx := 1\n-\ty := 2\n+\ty := 3\n"
	all, err := parse(good + "\n" + strings.Replace(good, ".go", ".go d TestE -f=1", 1))
	require.NoError(t, err)
	require.Len(t, all, 2)
	require.Equal(t, mutant{"a", "b/c.go", "It counts\nwrong.\n", "\tx := 1\n\ty := 2\n", "\tx := 1\n\ty := 3\n",
		namedTest{"d", "TestE", []string{"-f=1"}}}, all[1])
	require.Zero(t, all[0].test)
	got, err := all[0].apply("\tx := 1\n\ty := 2\n\tz := 3\n")
	require.NoError(t, err)
	require.Equal(t, "\tx := 1\n\ty := 3\n\tz := 3\n", got)
	for _, source := range []string{"", "\tx := 1\n\ty := 2\n\tx := 1\n\ty := 2\n", "\tx := 1\n\ty := 21\n", "\t\tx := 1\n\ty := 2\n"} {
		_, err := all[0].apply(source)
		require.Error(t, err, source)
	}
	for _, text := range []string{"== a\n", "== a b.go TestC\n", "lost\n", "== a b.go\nsays\n\n+\tx\n"} {
		_, err := parse(text)
		require.Error(t, err, text)
	}
}

// pick returns the mutants that the flags choose.
func pick(t *testing.T) (some []mutant) {
	all := mutants(t)
	switch *chosen {
	case "all":
		return all
	case "named", "unnamed":
		return slices.DeleteFunc(all, func(m mutant) bool { return (m.test.name == "") == (*chosen == "named") })
	case "promises":
		rows := promises(t)
		return slices.DeleteFunc(all, func(m mutant) bool { return !slices.Contains(rows, promise{m.test.name, m.name}) })
	case "changed", "unchanged":
		c, err := changesSince(root, *since)
		require.NoError(t, err)
		return slices.DeleteFunc(all, func(m mutant) bool {
			source, err := os.ReadFile(filepath.Join(root, m.file))
			require.NoError(t, err)
			return c.touch(m, string(source)) != (*chosen == "changed")
		})
	}
	for _, name := range strings.Split(*chosen, ",") {
		i := slices.IndexFunc(all, func(m mutant) bool { return m.name == name })
		require.GreaterOrEqual(t, i, 0, "no mutant is called %q", name)
		some = append(some, all[i])
	}
	return some
}

func TestMutantsDie(t *testing.T) {
	if *chosen == "" {
		return // that each patch applies is enough for every day
	}
	table := []string{fmt.Sprintf("%-40s %-60s %s", "mutant", "found by", "seeds")}
	killers, medians, survivors := map[string]int{}, []int{}, 0
	picked := pick(t)
	if *lists {
		for _, m := range picked {
			fmt.Println(m.name)
		}
		return
	}
	all := newBuilds(t, picked)
	for _, m := range picked {
		by, seeds := all.try(t, m)
		if *records {
			all.record(t, m, by)
		}
		line := fmt.Sprintf("%-40s %-60s %s", m.name, by.test, show(seeds))
		t.Log(line)
		table = append(table, line)
		killers[by.kind]++
		if len(seeds) > 0 {
			medians = append(medians, median(seeds))
		}
		if by.kind == "" {
			survivors++
			t.Errorf("no test finds %s: %s", m.name, m.why)
		}
	}
	found := slices.DeleteFunc(slices.Clone(medians), func(n int) bool { return n == never })
	t.Logf("\n%s\n%d mutants, %d not found; found by %v; tests with seeds find %d of the %d that they ran with, in %d seeds at the median",
		strings.Join(table, "\n"), len(table)-1, survivors, killers, len(found), len(medians), median(found))
}

// never means that none of the tried seeds found the mutant.
const never = 1 << 30

func median(all []int) int {
	if len(all) == 0 {
		return 0
	}
	all = slices.Sorted(slices.Values(all))
	return all[(len(all)-1)/2]
}

func show(seeds []int) string {
	switch m := median(seeds); m {
	case 0:
		return "-"
	case never:
		return fmt.Sprintf("> %d", *maxSeeds)
	default:
		return strconv.Itoa(m)
	}
}

// killer is the test that found a mutant.
type killer struct {
	kind, test string
	alone      namedTest // how to run only that test
}

// run looks for a test that finds m, and counts the seeds that it takes.
func (m *mutant) run(t *testing.T, r *trial) (by killer, seeds []int) {
	if m.test.name != "" {
		if by = m.test.run(t, r); by.kind != "" || !*records {
			return by, nil
		}
	}
	for _, s := range suites {
		if !m.belongsTo(s) {
			continue
		}
		by = s.byName(t, r)
		if by.kind == "" || *bases > 0 {
			seeds = s.worlds(t, r, max(1, *bases))
		}
		if i := slices.IndexFunc(seeds, func(n int) bool { return n != never }); by.kind == "" && i >= 0 {
			// The seeds that find a fault change with the code, so the recorded test gets four times as many.
			alone := namedTest{s.dir, strings.Trim(s.random, "^$"), s.args(firstSeed(i), max(16, 4*seeds[i]))}
			by = killer{"tests with seeds", fmt.Sprintf("%s, %d seeds", alone.name, seeds[i]), alone}
		}
		if by.kind == "" && s.deep != "" {
			if out := r.kills(t, s.dir, append(s.deeper, "-test.failfast", "-test.run", s.deep)...); out != "" {
				by = killer{"slow tests", failed(out), namedTest{s.dir, culprit(out), s.deeper}}
			}
		}
		if by.kind != "" {
			break
		}
	}
	return by, seeds
}

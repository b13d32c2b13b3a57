package mutants

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/printer"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// declaration is a function, or a group of constants, variables or types.
type declaration struct {
	from, to int    // offsets in its file
	code     string // without comments and layout
}

// declarations returns those of a Go file, apart from its imports. Another kind of file is a single declaration.
func declarations(name, source string) (all []declaration) {
	positions := token.NewFileSet()
	tree, err := parser.ParseFile(positions, name, source, parser.SkipObjectResolution)
	if err != nil {
		return []declaration{{0, len(source), source}}
	}
	for _, d := range tree.Decls {
		if group, ok := d.(*ast.GenDecl); ok && group.Tok == token.IMPORT {
			continue
		}
		var code strings.Builder
		_ = printer.Fprint(&code, token.NewFileSet(), d) // without positions, it ignores the original line breaks
		all = append(all, declaration{int(d.Pos() - tree.FileStart), int(d.End() - tree.FileStart), code.String()})
	}
	return all
}

// changes describes how the working tree differs from a revision. It compares declarations by their code and not by
// their place, so a function has not changed if it has only moved to another file or directory.
type changes struct {
	files   map[string]bool // the files that are new or differ, whether they are committed or not
	earlier map[string]bool // the code of the declarations in the files that differ or are gone, as of the revision
}

func changesSince(dir, revision string) (changes, error) {
	c := changes{map[string]bool{}, map[string]bool{}}
	diff := []string{"diff", "-z", "--name-only", "--no-renames", "--relative", revision}
	for _, list := range []struct {
		args    []string
		existed bool
	}{
		{[]string{"ls-files", "-z", "--others", "--exclude-standard"}, false},
		{slices.Concat(diff, []string{"--diff-filter=A", "--"}), false},
		{slices.Concat(diff, []string{"--diff-filter=a", "--"}), true},
	} {
		out, err := git(dir, list.args...)
		if err != nil {
			return c, fmt.Errorf("the changes since %s need a clone with that history (git fetch --unshallow): %w",
				revision, err)
		}
		for file := range strings.FieldsFuncSeq(out, func(r rune) bool { return r == 0 }) {
			c.files[file] = true
			if !list.existed || !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") {
				continue
			}
			source, err := git(dir, "cat-file", "blob", revision+":./"+file)
			if err != nil {
				return c, err
			}
			for _, d := range declarations(file, source) {
				c.earlier[d.code] = true
			}
		}
	}
	return c, nil
}

// touch reports whether the lines that a mutant quotes belong to a declaration that has changed. source is the present
// text of its file.
func (c changes) touch(m mutant, source string) bool {
	if !c.files[m.file] {
		return false
	}
	from := strings.Index("\n"+source, "\n"+m.old)
	return slices.ContainsFunc(declarations(m.file, source), func(d declaration) bool {
		return d.from < from+len(m.old) && from < d.to && !c.earlier[d.code]
	})
}

// git returns the output of git in dir. It drops the variables by which a hook would direct git to another repository.
func git(dir string, args ...string) (string, error) {
	var complaint strings.Builder
	cmd := exec.Command("git", args...)
	cmd.Dir, cmd.Stderr = dir, &complaint
	cmd.Env = slices.DeleteFunc(cmd.Environ(), func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		return name == "GIT_DIR" || name == "GIT_WORK_TREE" || name == "GIT_INDEX_FILE"
	})
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("git %s: %w: %s", args[0], err, &complaint)
	}
	return string(out), nil
}

func TestOnlyTheMutantsOfChangedDeclarationsArePicked(t *testing.T) {
	simtest.Slow(t)
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	dir, files := t.TempDir(), map[string]string{}
	do := func(args ...string) {
		_, err := git(dir, append([]string{"-c", "user.name=a", "-c", "user.email=a@example.com"}, args...)...)
		require.NoError(t, err)
	}
	write := func(name string, declarations ...string) {
		files[name] = "package p\n" + strings.Join(declarations, "\n") + "\n"
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(files[name]), 0o600))
	}
	picked := func(since string) (names []string) { // each call of a function stands for a mutant
		c, err := changesSince(dir, since)
		require.NoError(t, err)
		for file, source := range files {
			for line := range strings.Lines(source) {
				if name, ok := strings.CutSuffix(line, "()\n"); ok && c.touch(mutant{file: file, old: line}, source) {
					names = append(names, name)
				}
			}
		}
		return names
	}
	const kept, moved = "func a() {\nkept()\n}", "func b() {\nmoved()\n}"
	do("init")
	write("same.go", "func c() {\nsame()\n}")
	write("edited.go", kept, "func d() {\ncommitted()\n}", "func e() {\nreworded()\nf(1, 2)\n}")
	write("old.go", moved, "var f = 1 +\nrenamed()")
	do("add", ".")
	do("commit", "-m", "first")
	assert.Empty(t, picked("HEAD"))

	write("edited.go", kept, "func d() {\ncommitted()\nreturn\n}", "// e\nfunc e() {\nreworded()\n\nf(1, // one\n2)\n}")
	do("mv", "old.go", "new.go")
	delete(files, "old.go")
	write("new.go", `import "os"`, moved, "var f = 2 +\nrenamed()")
	do("commit", "-am", "second")
	write("untracked.go", "func g() {\nuntracked()\n}")
	assert.ElementsMatch(t, []string{"committed", "renamed", "untracked"}, picked("HEAD~1"))
	assert.Equal(t, []string{"untracked"}, picked("HEAD"))

	_, err := changesSince(dir, "missing")
	assert.ErrorContains(t, err, "missing need a clone")
}

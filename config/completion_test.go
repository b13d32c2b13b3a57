package config

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestCompletionNeedsTheNameOfAShell(t *testing.T) {
	for _, args := range [][]string{{"--completion", "bash"}, {"--completion=bash"}, {"--port", "x", "--completion", "bash"}} {
		_, err := Load(args, nil, nil)
		assert.Equal(t, WantCompletion("bash"), err, "%q", args)
	}
	for _, args := range [][]string{{"--completion"}, {"--completion", "tcsh"}, {"--completion", "bash", "zsh"}, {"--completion="}} {
		_, err := Load(args, nil, nil)
		assert.ErrorContains(t, err, "expected bash, zsh or fish", "%q", args)
	}
}

func TestEachShellCompletesEachSetting(t *testing.T) {
	for shell, form := range map[string]string{"bash": "--%", "zsh": "'--%[", "fish": " -l % "} {
		text := WantCompletion(shell).Completion()
		for i := range Settings {
			for _, name := range Settings[i].Names() {
				assert.Contains(t, text, strings.ReplaceAll(form, "%", name), "%s: %s", shell, name)
			}
		}
		for _, f := range plainFlags {
			assert.Contains(t, text, strings.ReplaceAll(form, "%", f.name), shell)
		}
	}
}

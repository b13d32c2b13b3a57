package config

import (
	"fmt"
	"strings"
)

// WantCompletion is the error of Load for the flag --completion. Its value is the name of a shell. The
// caller prints Completion and exits with status 0.
type WantCompletion string

func (w WantCompletion) Error() string { return "completion for " + string(w) + " wanted" }

// shells has the function that makes the completion script of each shell.
var shells = map[string]func() string{"bash": bashCompletion, "zsh": zshCompletion, "fish": fishCompletion}

// Completion returns a script that completes the flags in a shell.
func (w WantCompletion) Completion() string { return shells[string(w)]() }

// plainFlags lists the flags that are not settings.
var plainFlags = []struct{ name, effect, values string }{
	{"help", "list all flags and settings", ""},
	{"version", "print the version", ""},
	{"assess", "estimate what Duva would save on a Redis or an RDB file", ""},
	{"init", "generate the configuration, certificates and secrets for a cluster", ""},
	{"tls-names", "extra names for the certificates of --init", ""},
	{passwordFile, "read the password from a file", ""},
	{"healthcheck", "check whether the server with these settings responds", ""},
	{"check", "validate the configuration without starting the server", ""},
	{"strict", "with --check: fail if there are warnings", ""},
	{"do", "run a command on the server with these settings", ""},
	{"state-dir", "the default directory of the systemd unit", ""},
	{"scale-to", "prepare a running cluster for a list of nodes", ""},
	{"recover", "write the keys of stopped servers to an RDB file", ""},
	{"from", "a directory to recover", ""},
	{"until", "the time up to which writes are recovered", ""},
	{"completion", "print completions for a shell", "bash zsh fish"},
}

// choices returns the values that a setting accepts, or "" if they cannot be listed.
func (s *Setting) choices() string {
	switch s.Kind {
	case YesNo:
		return "yes no"
	case Choice, Level:
		return strings.Join(s.Values, " ")
	}
	return ""
}

// isFile reports whether the value is the path of a file.
func (s *Setting) isFile() bool {
	return s.Kind == Text && (s.Name == "logfile" || s.Name == "aclfile" || s.Name == "unixsocket" || strings.HasSuffix(s.Name, "-file"))
}

func bashCompletion() string {
	var b strings.Builder
	var flags []string
	b.WriteString(`# Completions of duva for bash: source <(duva --completion bash)
_duva() {
    local cur=${COMP_WORDS[COMP_CWORD]} prev=${COMP_WORDS[COMP_CWORD-1]} words=
    COMPREPLY=()
    case $prev in
`)
	for _, f := range plainFlags {
		flags = append(flags, "--"+f.name)
		if f.values != "" {
			fmt.Fprintf(&b, "    --%s) words=%q ;;\n", f.name, f.values)
		}
	}
	for i := range Settings {
		s := &Settings[i]
		var names []string
		for _, name := range s.Names() {
			names = append(names, "--"+name)
		}
		flags = append(flags, names...)
		pattern := strings.Join(names, "|")
		switch {
		case s.choices() != "":
			fmt.Fprintf(&b, "    %s) words=%q ;;\n", pattern, s.choices())
		case s.Kind == Path:
			fmt.Fprintf(&b, "    %s) COMPREPLY=($(compgen -d -- \"$cur\")); return ;;\n", pattern)
		case s.isFile():
			fmt.Fprintf(&b, "    %s) COMPREPLY=($(compgen -f -- \"$cur\")); return ;;\n", pattern)
		}
	}
	fmt.Fprintf(&b, `    esac
    if [[ $cur == -* || ( -z $words && $COMP_CWORD -gt 1 ) ]]; then
        words=%q
    fi
    if [[ -n $words ]]; then
        COMPREPLY=($(compgen -W "$words" -- "$cur"))
    else
        COMPREPLY=($(compgen -f -- "$cur"))
    fi
}
complete -o filenames -F _duva duva
`, strings.Join(flags, " "))
	return b.String()
}

func zshCompletion() string {
	var b strings.Builder
	b.WriteString("#compdef duva\n# Completions of duva for zsh: duva --completion zsh > a directory of $fpath/_duva\n_arguments \\\n")
	quote := strings.NewReplacer(`'`, `'\''`, `[`, `\[`, `]`, `\]`, `:`, `\:`, "`", "")
	line := func(name, effect, action string) {
		fmt.Fprintf(&b, "  '--%s[%s]%s' \\\n", name, quote.Replace(effect), action)
	}
	for _, f := range plainFlags {
		action := ""
		if f.values != "" {
			action = ":shell:(" + f.values + ")"
		}
		line(f.name, f.effect, action)
	}
	for i := range Settings {
		s := &Settings[i]
		action := ":" + quote.Replace(string(s.Kind)) + ":"
		switch {
		case s.choices() != "":
			action += "(" + s.choices() + ")"
		case s.Kind == Path:
			action += "_files -/"
		case s.isFile():
			action += "_files"
		}
		for _, name := range s.Names() {
			line(name, s.Effect, action)
		}
	}
	b.WriteString("  '1:settings file:_files'\n")
	return b.String()
}

func fishCompletion() string {
	var b strings.Builder
	b.WriteString("# Completions of duva for fish: duva --completion fish > ~/.config/fish/completions/duva.fish\n")
	quote := strings.NewReplacer(`\`, `\\`, `'`, `\'`, "`", "")
	line := func(name, options, effect string) {
		fmt.Fprintf(&b, "complete -c duva -l %s%s -d '%s'\n", name, options, quote.Replace(effect))
	}
	for _, f := range plainFlags {
		options := ""
		if f.values != "" {
			options = " -x -a '" + f.values + "'"
		}
		line(f.name, options, f.effect)
	}
	for i := range Settings {
		s := &Settings[i]
		options := " -x"
		switch {
		case s.choices() != "":
			options += " -a '" + s.choices() + "'"
		case s.Kind == Path:
			options += " -a '(__fish_complete_directories)'"
		case s.isFile():
			options = " -r"
		}
		for _, name := range s.Names() {
			line(name, options, s.Effect)
		}
	}
	return b.String()
}

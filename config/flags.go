package config

import "strings"

// flagList is the parsed command line.
type flagList struct {
	file   string // the settings file, or ""
	result []assignment
	faults Faults
	wants  error // ErrHelp, a wantSummary, ErrVersion or a WantCompletion
	health bool  // --healthcheck
	check  bool  // --check
	strict bool  // --strict
	do     []string
	scale  []string // --scale-to
	state  string   // --state-dir
	init   string   // --init
	assess string   // --assess

	recovery *Recovery
}

// parseFlags accepts the same forms of flags as redis-server:
//
//	duva.conf --port 7000 --port=7000 "--port 7000" --bind a b --save 3600 1 --save ""
//
// A flag without a value means yes: --cluster. The values of a flag end before the next argument that
// begins with two dashes. After = there is exactly one value. All arguments after --do are the words of a command.
func parseFlags(args []string) flagList {
	var f flagList
	for i := 0; i < len(args); i++ {
		arg := args[i]
		switch arg {
		case "-h":
			f.wants = wantSummary{}
			return f
		case "--help":
			f.wants = ErrHelp
			return f
		case "-v", "--version":
			f.wants = ErrVersion
			return f
		case "--do":
			if f.do = args[i+1:]; len(f.do) == 0 {
				f.faults = append(f.faults, Fault{"do", "", "flag --do", "expected a command, as in --do INFO memory"})
			}
			return f
		}
		body, isFlag := strings.CutPrefix(arg, "--")
		switch {
		case i == 0 && arg != "" && arg[0] != '-':
			f.file = arg
			continue
		case !isFlag || body == "":
			f.faults = append(f.faults, Fault{"argument", arg, "command line", strayProblem(arg)})
			continue
		}
		name, value, glued := strings.Cut(body, "=")
		var words []string
		var valueOf string
		if i > 0 && strings.HasPrefix(args[i-1], "--") && IsSecret(canonical(args[i-1][2:])) {
			valueOf = canonical(args[i-1][2:])
		}
		if at := strings.IndexAny(body, " \t"); at >= 0 && at < len(name) {
			name = body[:at]
			words, _ = splitWords(body[at:])
		} else if glued {
			words = []string{value}
		} else {
			for i+1 < len(args) && !strings.HasPrefix(args[i+1], "--") {
				i++
				words = append(words, args[i])
			}
		}
		switch name = strings.ToLower(name); name {
		case "healthcheck", "check", "strict":
			f.strict = f.strict || name == "strict"
			f.health, f.check = f.health || name == "healthcheck", f.check || name == "check"
			if len(words) > 0 {
				f.faults = append(f.faults, Fault{name, strings.Join(words, " "), "flag --" + name,
					"this flag takes no value; a configuration file must be the first argument"})
			}
			continue
		case "scale-to":
			nodes, faults := parseScaleTo(words)
			f.scale, f.faults = nodes, append(f.faults, faults...)
			continue
		case "state-dir":
			f.state = strings.Join(words, " ")
			if len(words) != 1 || !strings.HasPrefix(f.state, "/") {
				f.faults = append(f.faults, Fault{name, f.state, "flag --state-dir", "expected one absolute path"})
			}
			continue
		case "assess":
			f.addAssess(words)
			continue
		case "init":
			f.addInit(words)
			continue
		case "recover", "from", "until":
			f.addRecovery(name, words)
			continue
		case "completion":
			if len(words) == 1 && shells[words[0]] != nil {
				f.wants = WantCompletion(words[0])
				return f
			}
			f.faults = append(f.faults, Fault{"completion", strings.Join(words, " "), "flag --completion",
				"expected bash, zsh or fish"})
			continue
		}
		f.result = append(f.result, assignment{name: name, words: words, source: "flag --" + name, valueOf: valueOf})
	}
	return f
}

// nearest returns the name of a setting that differs from name by at most two typing errors, or "".
func nearest(name string) string {
	best, least := "", 3
	for i := range Settings {
		for _, n := range Settings[i].Names() {
			if d := distance(strings.ToLower(name), n); d < least {
				best, least = n, d
			}
		}
	}
	return best
}

// distance returns the Levenshtein distance: the number of letters to add, remove or change.
func distance(a, b string) int {
	if len(a) > 64 {
		return len(a)
	}
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			cost := diagonal
			if a[i] != b[j] {
				cost++
			}
			diagonal = row[j+1]
			row[j+1] = min(cost, row[j]+1, diagonal+1)
		}
	}
	return row[len(b)]
}

// checkStrict refuses --strict without --check.
func (f *flagList) checkStrict() {
	if f.strict && !f.check {
		f.faults = append(f.faults, Fault{"argument", "--strict", "command line", "use it together with --check"})
	}
}

// ClientPassword returns the password that redis-cli or valkey-cli would take from the environment. An empty
// variable counts as set.
func ClientPassword(env []string) (password string, set bool) {
	for _, variable := range []string{"REDISCLI_AUTH=", "VALKEYCLI_AUTH="} {
		for _, entry := range env {
			if value, ok := strings.CutPrefix(entry, variable); ok {
				password, set = value, true
			}
		}
	}
	return password, set
}

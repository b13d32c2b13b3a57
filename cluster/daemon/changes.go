package daemon

import (
	"regexp"

	"duva/config"
)

// earlierRelease matches the INFO of a server that runs a release before 2.0.0.
var earlierRelease = regexp.MustCompile(`(?m)^duva_version:[01]\.`)

// commandChanges lists the changes that no setting reveals, each with the INFO commandstats lines of the commands that
// it affects.
var commandChanges = []struct {
	used *regexp.Regexp
	note string
}{
	{regexp.MustCompile(`(?m)^cmdstat_json\.`),
		"from feature level 13, a negative JSON index before the start of an array selects its first element, and " +
			"$[0,0] updates a value twice, as in Redis; if your application relies on no match, use a slice such as " +
			"[-3:-2]"},
	{regexp.MustCompile(`(?m)^cmdstat_ft\.(search|aggregate|hybrid):`),
		"searches in HNSW fields are more accurate, and take up to 2.5 times as much CPU time; if you raised " +
			"EF_RUNTIME to 80 or less, go back to the default"},
	{regexp.MustCompile(`(?m)^cmdstat_(eval|fcall)`),
		"from feature level 13, a script's messages and keyspace events count toward its memory budget; if one call " +
			"publishes more than 15 MiB, divide it into several"},
}

// noteRunningChanges notes what will change for the clients of a running server. info is its reply to INFO everything,
// or "" if it doesn't answer.
func noteRunningChanges(cfg *config.Config, info string) {
	if !earlierRelease.MatchString(info) {
		return
	}
	for _, change := range commandChanges {
		if change.used.MatchString(info) {
			cfg.NoteChange("%s", change.note)
		}
	}
	if cfg.PasswordFile != "" {
		cfg.NoteChange("each of the last four passwords in requirepass-file stays valid while the server runs; to " +
			"end a password, restart the server")
	}
	if cfg.Member() && cfg.Reads == config.ReadsLocal {
		cfg.NoteChange("a backup needs a quorum even with reads local; without a quorum, use SAVE")
	}
}

package importio

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"duva/config"
	"duva/persist/datadir"
	"duva/persist/vfs"
)

// If a directory has this server's keys as well as Redis files that it has never seen, either may have writes that the
// other lacks. Only the operator can choose, so the server refuses to start.

// checkRivals returns an error if the directory has both. See CheckDirectory for logged.
func checkRivals(cfg *config.Config, logged bool) error {
	ownDump, stamp := inspectDump(dumpPath(cfg))
	var ours, theirs []string
	if logged {
		ours = append(ours, datadir.LogFiles())
	}
	if ownDump {
		ours = append(ours, cfg.DBFilename)
	}
	if len(ours) == 0 {
		return nil
	}
	t, a := readTaken(cfg.Dir), &AppendOnly{cfg: cfg}
	_ = a.list() // an incomplete set of files is no more familiar than a complete one
	if a.name != "" && !a.isTaken(t) && !a.wasPassedOver(t) {
		theirs = append(theirs, a.name)
	}
	if stamp != "" && stamp != t.dump && !datadir.IsFetched(vfs.OS(cfg.Dir), stamp) && looksLikeDump(dumpPath(cfg)) {
		theirs = append(theirs, cfg.DBFilename)
	}
	if len(theirs) == 0 {
		return nil
	}
	where := ""
	if cfg.Member() {
		where = " on every node of the cluster"
	}
	return fmt.Errorf("%[1]s has this server's keys, but Redis has written %[2]s, so they may be out of date. No file "+
		"has changed. Stop any server that runs there first. To start with Redis's keys, move %[3]s "+
		"away%[4]s. To keep this server's keys, move %[2]s away",
		cfg.Dir, strings.Join(theirs, " and "), strings.Join(ours, ", and also "), where)
}

// wasPassedOver reports whether an earlier startup preferred a newer Redis dump to these files.
func (a *AppendOnly) wasPassedOver(t taken) bool {
	if t.appendOnly != "" || t.dump == "" {
		return t.appendOnly == passedOver+a.stamp
	}
	// Releases before 2.0.0 recorded only the dump, so the time of that record has to decide.
	record, err := os.Stat(filepath.Join(a.cfg.Dir, takenFile))
	return err == nil && !a.changed.After(record.ModTime())
}

// looksLikeDump reports whether a file begins like an RDB file. Any other file has no keys to choose.
func looksLikeDump(path string) bool {
	f, _ := openRegular(path)
	if f == nil {
		return false
	}
	defer f.Close()
	head, _ := io.ReadAll(io.LimitReader(f, int64(len("VALKEY")))) // a short result matches nothing
	return strings.HasPrefix(string(head), "REDIS") || string(head) == "VALKEY"
}

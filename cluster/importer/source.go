package importer

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"duva/cache"
	"duva/cluster/origin"
)

// Target is the server into which the keys come.
type Target struct {
	Cluster       bool // it is a member of a sharded cluster
	AllDatabases  bool // ... whose nodes have agreed on the number of databases; otherwise it has only database 0
	Live          bool // the source runs, so it can be asked for documents: see ErrBinaryJSON
	SkipUnknown   bool // it leaves out the keys whose types it lacks
	Level         int  // its feature level; 0 stands for the newest
	*cache.Layout      // in which no shard splits

	Origins *origin.Lines // nil: it has none
}

// Lanes returns the number of lanes: one for each first shard of a cluster.
func (to Target) Lanes() int {
	if to.Cluster {
		return to.Shards
	}
	return 1
}

// Lane returns the lane for the commands of a key.
func (to Target) Lane(key []byte) int {
	if to.Cluster {
		return to.Shard(to.Slot(key))
	}
	return 0
}

// LaneOf returns the lane for a command of a [Dump].
func (to Target) LaneOf(args [][]byte) int {
	if string(args[0]) == "FUNCTION" {
		return 0 // like those of a Plan
	}
	return to.Lane(args[1])
}

// Judge returns the reason why the keys of a server cannot be imported, or nil. info is its reply to INFO.
func Judge(info string, to Target) error {
	facts := Facts(info)
	switch {
	case facts["feed_offset"] != "": // a Duva, whose nodes all serve replicas
	case facts["duva_version"] != "":
		return errors.New("the source is a Duva server that is sharded or of an earlier release: restore its backup")
	case facts["redis_mode"] == "sentinel":
		return errors.New("the source is a Sentinel: use the address of the master that it watches")
	case facts["role"] == "slave":
		return fmt.Errorf("the source is a replica: import from its master %s:%s", facts["master_host"], facts["master_port"])
	case facts["role"] != "master":
		return errors.New("the source does not say that it is a master: INFO shows no role")
	}
	for db := range keyCounts(facts) {
		if err := to.allows(db); err != nil {
			return err
		}
	}
	return nil
}

// keyCounts returns the number of keys in each database that has some.
func keyCounts(facts map[string]string) map[int]int64 {
	counts := map[int]int64{}
	for name, value := range facts { // db0:keys=12,expires=3,avg_ttl=0
		number, isDB := strings.CutPrefix(name, "db")
		text, hasKeys := strings.CutPrefix(value, "keys=")
		if db, err := strconv.Atoi(number); isDB && hasKeys && err == nil {
			text, _, _ = strings.Cut(text, ",")
			counts[db], _ = strconv.ParseInt(text, 10, 64)
		}
	}
	return counts
}

// Position returns the offset up to which the source has written its history, and the number of its keys, by its reply to INFO.
func Position(info string) (offset, keys int64, err error) {
	facts := Facts(info)
	if offset, err = strconv.ParseInt(cmp.Or(facts["feed_offset"], facts["master_repl_offset"]), 10, 64); err != nil {
		return 0, 0, errors.New("INFO of the source does not show master_repl_offset")
	}
	for _, n := range keyCounts(facts) {
		keys += n
	}
	return offset, keys, nil
}

// Count is the number of keys in all databases of one or more servers.
type Count struct {
	All     int64
	Lasting int64 // those without a deadline
}

// Add adds the keys of a server, by the facts of its INFO.
func (c *Count) Add(facts map[string]string) {
	for db, keys := range keyCounts(facts) {
		var expires int64
		_, rest, _ := strings.Cut(facts[fmt.Sprintf("db%d", db)], ",")
		if _, err := fmt.Sscanf(rest, "expires=%d", &expires); err != nil {
			expires = keys
		}
		c.All, c.Lasting = c.All+keys, c.Lasting+keys-expires
	}
}

// allows returns an error if the target lacks a database that the source uses.
func (to Target) allows(db int) error {
	switch {
	case db > 0 && to.Cluster && !to.AllDatabases:
		return fmt.Errorf("the source has keys in database %d, but a cluster has only database 0 until it has level 4, and the same setting databases on all nodes", db)
	case db >= to.Databases:
		return fmt.Errorf("the source has keys in database %d, but this server has %d databases: start it with --databases %d", db, to.Databases, db+1)
	}
	return nil
}

// Facts returns the lines of a reply to INFO by their names.
func Facts(info string) map[string]string {
	facts := map[string]string{}
	for line := range strings.Lines(info) {
		if name, value, ok := strings.Cut(strings.TrimRight(line, "\r\n"), ":"); ok {
			facts[name] = value
		}
	}
	return facts
}

// Answer is the reply of a source to PSYNC.
type Answer struct {
	Continues bool   // the stream continues where it was interrupted; otherwise a dump comes first
	ID        string // of the source's history; "": it has not changed
	Offset    int64  // the position in the history at which the stream begins after the dump
}

// ParseAnswer reads the reply to PSYNC, a line without its end:
//
//	+FULLRESYNC <id> <offset>
//	+CONTINUE [<id>]
func ParseAnswer(line string) (a Answer, err error) {
	words := strings.Fields(line)
	switch {
	case len(words) == 3 && words[0] == "+FULLRESYNC":
		a.ID = words[1]
		if a.Offset, err = strconv.ParseInt(words[2], 10, 64); err == nil && a.Offset >= 0 && len(a.ID) <= maxID {
			return a, nil
		}
	case len(words) > 0 && words[0] == "+CONTINUE" && len(words) <= 2:
		a.Continues = true
		if len(words) == 2 {
			a.ID = words[1]
		}
		if len(a.ID) <= maxID {
			return a, nil
		}
	case strings.HasPrefix(line, "-NOPERM"):
		return a, fmt.Errorf("%s; IMPORT needs a user with the rights +psync +replconf +info, and for FINISH +client +config +dump +pttl", line[1:])
	case strings.HasPrefix(line, "-"):
		return a, errors.New(line[1:])
	}
	return a, fmt.Errorf("the source replied to PSYNC with %.100q", line)
}

const maxID = 40 // characters

// ParseSize reads the line that announces the size of a dump in bytes.
func ParseSize(line string) (int64, error) {
	if text, ok := strings.CutPrefix(line, "$"); ok {
		if n, err := strconv.ParseInt(text, 10, 64); err == nil && n >= 0 {
			return n, nil
		}
	}
	if strings.HasPrefix(line, "-") {
		return 0, errors.New(line[1:])
	}
	return 0, fmt.Errorf("the source announced its dump with %.100q", line)
}

const keptFree = 256 << 20 // bytes on the disk that a dump must not take, because the server needs them for its own files

// Fits returns an error if a dump would fill the disk. free is the free space there in bytes, or 0 if it is not known.
func Fits(size, free int64) error {
	if free == 0 || size <= free-keptFree {
		return nil
	}
	return fmt.Errorf("the dump of the source has %d MB, but the disk of this server has only %d MB of free space: free some, or set dir to a larger disk", size>>20, free>>20)
}

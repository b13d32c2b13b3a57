// Package datadir lists the files that a server keeps in its data directory. Error messages and the manual take the
// names from here, so every new file needs a row in Files.
package datadir

import (
	"crypto/sha256"
	"fmt"
	"strings"
)

// File names, which are part of the on-disk format. The first three are chosen by package persist.
const (
	Super     = "super"
	Log       = "log"
	Snap      = "snap"
	Functions = "functions"
	Indexes   = "indexes"

	Users       = "users"
	Libraries   = "libraries"
	Schemas     = "schemas"
	Settings    = "shared-settings"
	Door        = "door"
	Databases   = "databases"
	SpreadKeys  = "spread-keys"
	HadPassword = "had-password"
	HadUsers    = "had-users"
	UserEdits   = "user-edits"
	Founding    = "founding"
	Handover    = "handover"
	Vacated     = "vacated"
	Copied      = "copied"
	JoinRecord  = "join-record"

	FromRedis  = "from-redis"
	FromBackup = "from-backup"

	Fetched     = "fetched"
	Manifest    = "fetched-manifest"
	BackupOwner = "backup-owner"
)

// Subfolder is the name of the data directory inside the node folder that --init creates.
const Subfolder = "data"

// Suffixes for an RDB file that the server has set aside instead of overwriting it.
const (
	RedisSuffix = ".redis"
	OtherSuffix = ".other"
)

// FenceSuffix is appended to the RDB file's name to form the marker file that records that writes are blocked.
const FenceSuffix = ".stopped"

// BackupField is an RDB auxiliary field that appears only in backups.
const BackupField = "duva-shard"

// LogField is an auxiliary field in a backup that holds the LogMark of the log that the backup was taken from.
const LogField = "duva-log"

// LogMark returns a fingerprint of a log, given the prefix of its ID that all nodes in a cluster share. It hashes these
// bytes because they are also the secret key for hash tables.
func LogMark(id [16]byte) string { return fmt.Sprintf("%.16x", sha256.Sum256(id[:])) }

// File describes a file or subdirectory in the data directory.
type File struct {
	Name    string
	Owner   string // which kinds of server write it
	OfLog   bool   // it must be copied, moved and deleted together with the log
	Content string
}

const (
	anyServer  = "any server"
	standalone = "standalone server"
	member     = "cluster node"

	rdbFile = "dump.rdb" // the default value of dbfilename
)

// Files lists the files in the data directory, except temporary ones. Most of a cluster node's files contain the
// cluster's ID, so that the log of a new cluster ignores them.
var Files = []File{
	{Super, anyServer, true, "the log's identity"},
	{Log, anyServer, true, "recent writes"},
	{Snap, anyServer, true, "snapshots that replace older writes"},
	{Functions, standalone, true, "function libraries"},
	{Indexes, standalone, true, "index definitions"},
	{SpreadKeys, member, true, "the cluster's permanent `spread-keys` list"},
	{"lock", anyServer, false, "prevents a second server from opening the log"},
	{"kept", anyServer, false, "lists the pre-flush `.kept` files retained in `log` and `snap`"},
	{DroppedIndexes, standalone, false, "index definitions from before the last flush"},
	{Applying, anyServer, false, "the log entries being replayed, in case one crashes startup"},
	{rdbFile, anyServer, false, "the RDB file, named by `dbfilename`"},
	{rdbFile + RedisSuffix, anyServer, false, "a never-loaded Redis RDB file, set aside by a save"},
	{rdbFile + OtherSuffix, anyServer, false, "the last such file from another Duva server"},
	{FromRedis, anyServer, false, "which Redis files were imported"},
	{FromBackup, anyServer, false, "which backup the log started from, if any"},
	{Fetched, anyServer, false, "which RDB file came from `restore-from`"},
	{Manifest, anyServer, false, "that backup's users and settings, until they are restored"},
	{rdbFile + UsersSuffix, standalone, false, "restored users missing from the configuration"},
	{rdbFile + SettingsSuffix, standalone, false, "restored settings missing from the configuration"},
	{rdbFile + FenceSuffix, anyServer, false, "marks that `min-replicas-to-write` has stopped writes"},
	{BackupOwner, standalone, false, "identifies the server's own backups in `backup-to`"},
	{Users, member, false, "a copy of the cluster's users"},
	{Libraries, member, false, "a copy of the cluster's function libraries"},
	{Schemas, member, false, "a copy of the cluster's index definitions"},
	{Settings, member, false, "a copy of the cluster's shared settings"},
	{"outvoted", member, false, "replicas' keys from before a repair"},
	{"set-aside", member, false, "replicas that may have the only copy of some writes"},
	{"synced", member, false, "which writes are safe from a power failure"},
	{Door, member, false, "the cluster port's key"},
	{Databases, member, false, "the cluster's number of databases"},
	{HadPassword, member, false, "marks a node that must not start without a password"},
	{UserEdits, member, false, "fingerprints of the configured users, until the cluster stores them"},
	{HadUsers, member, false, "the names of the users that were configured under 1.1.0; can be deleted"},
	{Vacated, member, false, "marks a node that left its cluster and won't serve keys alone"},
	{Copied, member, false, "prevents startup, because the node runs from another copy of this log"},
	{JoinRecord, member, false, "the old addresses that a moved or copied node avoids, and whether `join` is outdated"},
	{Founding, member, false, "marks a cluster that is being created"},
	{Handover, anyServer, false, "marks a standalone log that is being deleted"},
}

// LogFiles returns a phrase that lists the log's files, for use in messages.
func LogFiles() string {
	var names []string
	for _, f := range Files {
		if f.OfLog {
			names = append(names, f.Name)
		}
	}
	return "the files of the log (any of " + strings.Join(names, ", ") + ")"
}

// Table returns Files as a Markdown table.
func Table() string {
	var text strings.Builder
	text.WriteString("| file | written by | part of the log | content |\n|---|---|---|---|\n")
	for _, f := range Files {
		ofLog := "no"
		if f.OfLog {
			ofLog = "yes"
		}
		fmt.Fprintf(&text, "| `%s` | %s | %s | %s |\n", f.Name, f.Owner, ofLog, f.Content)
	}
	return text.String()
}

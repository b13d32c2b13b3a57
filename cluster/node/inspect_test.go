package node

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cache"
	"duva/cluster/session/trait"
	"duva/config"
)

func TestOnlyCommandsThatMayChangeSomethingAreChanges(t *testing.T) {
	n := testedNode(t)
	for command, want := range map[string]string{
		"GET k":               "",
		"KEYS *":              "",
		"SELECT 1":            "",
		"MULTI":               "",
		"INFO":                "",
		"CLIENT LIST":         "",
		"CONFIG GET *":        "",
		"CONFIG HELP":         "",
		"NONE":                "",
		"CONFIG NONE":         "",
		"SET k v":             "set k",
		"DEL a b":             "del a",
		"DEL":                 "del",
		"FLUSHALL":            "flushall",
		"CONFIG SET hz 1":     "config|set",
		"CLIENT KILL ID 1":    "client|kill",
		"PUBLISH c m":         "publish",
		"SHUTDOWN":            "shutdown",
		"CLUSTER FORGET node": "cluster|forget",
		"SCRIPT EXISTS a":     "",
		"SCRIPT FLUSH":        "script|flush",
		"SCRIPT LOAD text":    "script|load",
		"SCRIPT KILL":         "script|kill",
		"FUNCTION FLUSH":      "function|flush",
		"FUNCTION KILL":       "function|kill",
		"DEBUG SLEEP 1":       "debug",

		"SENTINEL PRIMARY m":                  "",
		"SENTINEL PRIMARIES":                  "",
		"SENTINEL GET-PRIMARY-ADDR-BY-NAME m": "",
		"SENTINEL FAILOVER m":                 "sentinel|failover",
	} {
		assert.Equal(t, want, n.Changes(fields(command)), command)
	}
}

func TestInspectionsDoNotWrite(t *testing.T) {
	for _, cmd := range catalog.Table.All() {
		assert.False(t, cmd.Has(trait.Inspects) && cmd.Flags&cache.Write != 0, cmd.Name)
	}
}

func fields(command string) (args [][]byte) {
	for word := range strings.FieldsSeq(command) {
		args = append(args, []byte(word))
	}
	return args
}

func testedNode(t *testing.T) *Node {
	cfg, err := config.Load(nil, nil, nil)
	require.NoError(t, err)
	sys := actor.New(actor.Options{})
	t.Cleanup(sys.Stop)
	return New(sys, cfg, Ports{})
}

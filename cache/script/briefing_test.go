package script

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache"
	"duva/resp"
)

func TestALoggedScriptRunsOnAMaster(t *testing.T) {
	e, out := &Engine{store: NewStore(newTable()), logged: true, call: new(cache.Call)}, resp.Reply{Proto: 2}
	e.start()
	e.conditions.Info = InfoSections("").With("replication", "role:slave\r\n", true)
	info(e, bytes.Fields([]byte("INFO replication")), &out)
	assert.Contains(t, string(out.AppendTo(nil)), "role:master")
}

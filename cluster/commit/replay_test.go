package commit

import (
	"encoding/binary"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache"
	"duva/cache/script"
	"duva/cluster/level"
	"duva/resp"
)

// scripted is a replica that runs scripts.
type scripted struct {
	*replica
	store *script.Store
}

func newScripted(seed uint64) scripted {
	others := []cache.Command{
		{Name: "time", Arity: 1, Scope: cache.ScopeSession},
		{Name: "memory", Group: "server", Sub: []*cache.Command{{Name: "memory|usage", Syntax: "key [SAMPLES count]",
			Flags: cache.ReadOnly, KeyAccess: "RO", Run: cache.MemoryUsage}}},
	}
	r := scripted{newReplica(seed), script.NewStore(cache.NewTable(cache.Commands, script.Commands, others))}
	r.store.Logged.Store(true)
	*r.executor.space.Attachment(new(cache.Call)) = script.NewEngine(r.store, false)
	return r
}

// The values are those that this test gets with release 0.3.0.
func TestScriptsInEntriesOfEarlierLevelsKeepTheirValues(t *testing.T) {
	const (
		fill = `for i = 1, 500 do redis.call('SADD', 's', i) redis.call('RPUSH', 'l', ('x'):rep(i * i % 97)) end`
		draw = `local usage = redis.pcall('MEMORY', 'USAGE', 'l')
			redis.call('APPEND', 'k', table.concat({math.random(1e6), math.random(1e6), redis.call('TIME')[2],
				redis.call('SPOP', 's'), redis.call('SRANDMEMBER', 's'), tonumber(usage) or 'none'}, ' ') .. ';')`
		library = "f\n#!lua name=l\nredis.register_function('f', function() " + draw + " end)"
	)
	for at, want := range map[int]string{
		3: "644753 42100 123000 398 154 25853;644753 42100 123000 154 30 25853;644753 42100 123000 30 130 25853;",
		4: "644753 42100 123000 398 154 27777;644753 42100 123000 154 30 27777;644753 42100 123000 30 130 27777;",
		5: "644753 42100 123000 398 154 27777;644753 42100 123000 154 30 27777;644753 42100 123000 30 130 27777;",
	} {
		data := binary.LittleEndian.AppendUint64(nil, 1e12+123)
		data = binary.LittleEndian.AppendUint64(data, 0x0123456789abcdef)
		if at >= level.Terms {
			data = resp.AppendCommandString(data, "level", strconv.Itoa(at))
		}
		for _, call := range [][2]string{{"eval", fill}, {"eval", draw}, {"eval", "1"}, {"fcall", library}} {
			data = resp.AppendCommandString(data, call[0], call[1], "1", "k")
		}
		r := newScripted(1)
		r.apply(data)
		assert.Equal(t, want, r.get("k"), "level %d", at)
	}
}

// The value is that of release 0.3.0, which stores digits.
func TestAHashOfNumbersKeepsItsMemoryUsageAtLevel3(t *testing.T) {
	const text = `for i = 1, 50 do redis.call('HSET', 'h', i, i * 123456) end
		redis.call('SET', 'k', redis.call('MEMORY', 'USAGE', 'h'))`
	data := binary.LittleEndian.AppendUint64(nil, 1e12)
	data = binary.LittleEndian.AppendUint64(data, 1)
	r := newScripted(1)
	r.apply(resp.AppendCommandString(data, "eval", text, "1", "k"))
	assert.Equal(t, "653", r.get("k"))
}

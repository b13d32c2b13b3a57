package node

import (
	"bytes"
	"strconv"

	"duva/cache"
	"duva/cache/script"
)

// texts are the texts of scripts and libraries in an entry. The entry has each of them once, in the first call that runs it. In further
// calls of the same script or function, a number takes its place. A number cannot be a text: it is no program. A text begins with the
// conditions of its call, if there are any: see script.Conditions.
//
// An entry does not refer to texts outside of it. It may be read much later, by a node that starts again or that has been away. The library
// may have been replaced or deleted then, and a snapshot may have removed the earlier entries. The libraries of a cluster also have another
// log than the keys, so a follower may get a call before the change of the library that the leader has already seen.
type texts struct {
	list [16][]byte // further texts are repeated
	n    int

	args   [][]byte // memory for argsOf
	number [2]byte  // likewise
}

// argsOf returns the arguments with which an entry has a call. They are valid until the next call of argsOf.
func (t *texts) argsOf(c *cache.Call) [][]byte {
	sent := script.Logged(c)
	if sent == nil {
		return c.Args
	}
	t.args = append(t.args[:0], c.Args...)
	t.args[0], t.args[1] = scriptNames[c.Cmd.Name], sent
	for i, known := range t.list[:t.n] {
		if bytes.Equal(known, t.args[1]) {
			t.args[1] = strconv.AppendInt(t.number[:0], int64(i), 10)
			return t.args
		}
	}
	t.add(t.args[1])
	return t.args
}

// scriptNames has the names of the commands that run scripts, in lower case: see mayRunScript.
var scriptNames = func() map[string][]byte {
	names := map[string][]byte{}
	for i := range script.Commands {
		names[script.Commands[i].Name] = []byte(script.Commands[i].Name)
	}
	return names
}()

func (t *texts) add(text []byte) {
	if t.n < len(t.list) {
		t.list[t.n] = text
		t.n++
	}
}

// read returns the text for the second argument of a script in an entry. ok is false if the entry is damaged.
func (t *texts) read(arg []byte) (text []byte, ok bool) {
	number, ok := cache.ParseInt(arg)
	if !ok {
		t.add(arg)
		return arg, true
	}
	if number < 0 || number >= int64(t.n) {
		return nil, false
	}
	return t.list[number], true
}

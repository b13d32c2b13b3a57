package entry

import (
	"bytes"
	"strconv"

	"duva/cache"
	"duva/cache/stream"
	"duva/cache/typeconfig"
	"duva/cluster/level"
	"duva/resp"
)

// Header holds the feature level and the settings under which an entry's commands run. The node that builds the entry
// chooses them for all replicas, and writes them as the entry's first command:
//
//	LEVEL n [FULL] [NODES limit] [BLOOM rate capacity] [CUCKOO size bucket iterations expansion expansions]
//		[SERIES retention chunk duplicates time value compactions] [IDMP seconds names]
//
// A release that doesn't know this command stops there, so it can never apply the entry with a different effect.
type Header struct {
	Level int
	Full  bool // no memory was left; see cache.Call.Full

	Streams cache.StreamSettings // from the configuration of the node that built the entry
	Types   *typeconfig.Settings // likewise; nil if all have their defaults
}

// usualHeaders and fullHeaders are pre-encoded for each level: without any options, and with only FULL.
var usualHeaders, fullHeaders = func() (usual, full [level.Newest + 1][]byte) {
	for l := level.Terms; l <= level.Newest; l++ {
		usual[l] = resp.AppendCommandString(nil, "level", strconv.Itoa(l))
		full[l] = resp.AppendCommandString(nil, "level", strconv.Itoa(l), "full")
	}
	return usual, full
}()

// encoded returns the LEVEL command for t.
func (t Header) encoded() []byte {
	switch {
	case t.Streams != cache.StreamSettings{} || t.Types != nil:
		words := []string{"level", strconv.Itoa(t.Level)}
		if t.Full {
			words = append(words, "full")
		}
		if nodes := t.Streams.Nodes; nodes != 0 {
			words = append(words, "nodes", strconv.FormatInt(int64(nodes), 10))
		}
		if t.Types != nil {
			words = appendTypeSettings(words, t.Types, t.Level)
		}
		if w := t.Streams.Window; w != (stream.Window{}) {
			words = append(words, "idmp", strconv.FormatInt(w.Seconds, 10), strconv.FormatInt(w.Names, 10))
		}
		return resp.AppendCommandString(nil, words...)
	case t.Full:
		return fullHeaders[t.Level]
	}
	return usualHeaders[t.Level]
}

// cutUsualHeader returns an entry's commands. If the header is the usual one (the newest level, no options), it is
// stripped and usual is true.
func cutUsualHeader(data []byte) (commands []byte, usual bool) {
	return bytes.CutPrefix(data[min(PrefixBytes, len(data)):], usualHeaders[level.Newest])
}

// Plain reports whether an entry has the usual header, no TEXTS record and no Preamble, and is not marked Timing.Long.
func Plain(data []byte) bool {
	commands, usual := cutUsualHeader(data)
	timing, commands := cutTiming(commands)
	return usual && (timing == nil || !parseTiming(timing).Long) && !beginsWithTexts(commands) &&
		!bytes.HasPrefix(commands[bytes.IndexByte(commands, '$')+1:], []byte("6\r\nbehind\r\n"))
}

// parseHeader decodes a LEVEL command. ok is false if it is malformed, or if this release doesn't know the level.
func parseHeader(args [][]byte) (t Header, ok bool) {
	stated, ok := cache.ParseInt(args[1])
	t.Level, args = int(stated), args[2:]
	if t.Full = len(args) > 0 && cache.Is(args[0], "full"); t.Full {
		args = args[1:]
	}
	if len(args) >= 2 && cache.Is(args[0], "nodes") {
		nodes, number := cache.ParseInt(args[1])
		t.Streams.Nodes, args, ok = stream.NodeLimit(nodes), args[2:], ok && number
	}
	if len(args) > 0 {
		t.Types, args = cutTypeSettings(args, t.Level)
	}
	if len(args) == 3 && cache.Is(args[0], "idmp") {
		seconds, _ := cache.ParseInt(args[1])
		names, _ := cache.ParseInt(args[2])
		t.Streams.Window, args, ok = stream.Window{Seconds: seconds, Names: names}, nil, ok && seconds > 0 && names > 0
	}
	return t, ok && len(args) == 0 && stated >= level.Terms && stated <= level.Newest
}

// HeaderOf returns an entry's header, or the zero Header if it has none.
func HeaderOf(data []byte) Header {
	commands, usual := cutUsualHeader(data)
	if usual {
		return Header{Level: level.Newest}
	}
	t, _ := cutHeader(commands)
	return t
}

// Configure applies the header's settings to space.
func (t Header) Configure(space *cache.Space) {
	space.SetStreamSettings(t.Streams)
	space.SetTypeSettings(t.Types)
}

// cutHeader decodes and strips the header if commands starts with one. Reporting damage is left to the Reader.
func cutHeader(commands []byte) (t Header, rest []byte) {
	const name = "\r\n$5\r\nlevel\r\n" // follows "*" and the word count
	if !bytes.HasPrefix(commands[max(0, bytes.IndexByte(commands, '\r')):], []byte(name)) {
		return t, commands
	}
	var buf [24][]byte
	args, rest, ok := resp.CutCommand(buf[:0], commands)
	if !ok || len(args) < 2 {
		return t, commands
	}
	t, _ = parseHeader(args)
	return t, rest
}

// applyTo copies the level and the Full flag to one of the entry's calls.
func (t Header) applyTo(c *cache.Call) {
	c.Level, c.Full = uint8(t.effective()), t.Full && t.Level >= level.Terms
}

// effective returns the level whose semantics the entry's commands have.
func (t Header) effective() int { return max(t.Level, level.Oldest) }

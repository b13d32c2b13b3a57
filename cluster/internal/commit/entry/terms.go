package entry

import (
	"bytes"
	"strconv"

	"duva/cache"
	"duva/cache/stream"
	"duva/cluster/internal/level"
	"duva/resp"
)

// Terms are the conditions under which the commands of an entry run. The leader decides them for all replicas, and writes them as the
// first command of the entry:
//
//	LEVEL n [FULL] [NODES limit] [BLOOM rate capacity] [IDMP seconds names]
//
// A release that does not know this command stops at it, and so never gives an entry another effect.
type Terms struct {
	Level int
	Full  bool // no memory was left: see cache.Call.Full

	Streams cache.StreamSettings // by the settings of the leader
	Bloom   cache.BloomDefaults  // likewise; entries below level.BloomDefaults do not state them
}

// usualTerms and fullTerms are encoded in advance for each level.
var usualTerms, fullTerms = func() (usual, full [level.Newest + 1][]byte) {
	for l := level.Terms; l <= level.Newest; l++ {
		usual[l] = resp.AppendCommandString(nil, "level", strconv.Itoa(l))
		full[l] = resp.AppendCommandString(nil, "level", strconv.Itoa(l), "full")
	}
	return usual, full
}()

// encoded returns the command that states the terms. It is empty below level.Terms.
func (t Terms) encoded() []byte {
	bloom := t.Bloom != cache.BloomDefaults{} && t.Level >= level.BloomDefaults
	switch {
	case t.Level < level.Terms:
		return nil
	case t.Streams != cache.StreamSettings{} || bloom:
		words := []string{"level", strconv.Itoa(t.Level)}
		if t.Full {
			words = append(words, "full")
		}
		if nodes := t.Streams.Nodes; nodes != 0 {
			words = append(words, "nodes", strconv.FormatInt(int64(nodes), 10))
		}
		if bloom {
			rate := strconv.FormatFloat(t.Bloom.Rate, 'g', -1, 64)
			words = append(words, "bloom", rate, strconv.FormatInt(t.Bloom.Capacity, 10))
		}
		if w := t.Streams.Window; w != (stream.Window{}) {
			words = append(words, "idmp", strconv.FormatInt(w.Seconds, 10), strconv.FormatInt(w.Names, 10))
		}
		return resp.AppendCommandString(nil, words...)
	case t.Full:
		return fullTerms[t.Level]
	}
	return usualTerms[t.Level]
}

// cutUsualTerms returns the commands of an entry, without the first one if that states the newest level and no more.
func cutUsualTerms(data []byte) (commands []byte, usual bool) {
	return bytes.CutPrefix(data[min(HeaderBytes, len(data)):], usualTerms[level.Newest])
}

// Plain reports whether an entry has the usual terms of the newest level, no listed texts and no Preamble, and
// will not run long.
func Plain(data []byte) bool {
	commands, usual := cutUsualTerms(data)
	timing, commands := cutTiming(commands)
	return usual && (timing == nil || !parseTiming(timing).Long) && !beginsWithTexts(commands) &&
		!bytes.HasPrefix(commands[bytes.IndexByte(commands, '$')+1:], []byte("6\r\nbehind\r\n"))
}

// parseTerms decodes the command that states the terms. ok is false if this release does not know the level.
func parseTerms(args [][]byte) (t Terms, ok bool) {
	stated, ok := cache.ParseInt(args[1])
	t.Level, args = int(stated), args[2:]
	if t.Full = len(args) > 0 && cache.Is(args[0], "full"); t.Full {
		args = args[1:]
	}
	if len(args) >= 2 && cache.Is(args[0], "nodes") {
		nodes, number := cache.ParseInt(args[1])
		t.Streams.Nodes, args, ok = stream.NodeLimit(nodes), args[2:], ok && number
	}
	if len(args) >= 3 && cache.Is(args[0], "bloom") && stated >= level.BloomDefaults {
		rate, _ := strconv.ParseFloat(string(args[1]), 64)
		capacity, _ := cache.ParseInt(args[2])
		t.Bloom, args = cache.BloomDefaults{Rate: rate, Capacity: capacity}, args[3:]
		ok = ok && rate > 0 && rate < 1 && capacity > 0
	}
	if len(args) == 3 && cache.Is(args[0], "idmp") {
		seconds, _ := cache.ParseInt(args[1])
		names, _ := cache.ParseInt(args[2])
		t.Streams.Window, args, ok = stream.Window{Seconds: seconds, Names: names}, nil, ok && seconds > 0 && names > 0
	}
	return t, ok && len(args) == 0 && stated >= level.Terms && stated <= level.Newest
}

// TermsOf returns the terms that an entry states.
func TermsOf(data []byte) Terms {
	commands, usual := cutUsualTerms(data)
	if usual {
		return Terms{Level: level.Newest}
	}
	t, _ := cutTerms(commands)
	return t
}

// Configure puts the settings of the terms in force in a space.
func (t Terms) Configure(space *cache.Space) {
	space.SetStreamSettings(t.Streams)
	space.SetBloomDefaults(t.Bloom)
}

// cutTerms returns the terms if some commands begin with them, and the other commands. The Reader reports damage.
func cutTerms(commands []byte) (t Terms, rest []byte) {
	const name = "\r\n$5\r\nlevel\r\n" // behind "*" and the number of words
	if !bytes.HasPrefix(commands[max(0, bytes.IndexByte(commands, '\r')):], []byte(name)) {
		return t, commands
	}
	var room [11][]byte
	args, rest, ok := resp.CutCommand(room[:0], commands)
	if !ok || len(args) < 2 {
		return t, commands
	}
	t, _ = parseTerms(args)
	return t, rest
}

// impose marks a call of an entry with the terms.
func (t Terms) impose(c *cache.Call) {
	c.Level, c.Full = uint8(t.effective()), t.Full && t.Level >= level.Terms
}

// effective returns the level whose effects the commands have.
func (t Terms) effective() int { return max(t.Level, level.Oldest) }

//go:build interop

package interop

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
)

func TestTrackingCommandsReplyAsInRedis(t *testing.T) {
	redis := startRedis(t)
	n := startCompared(t, "unix")
	for _, script := range []string{
		"TRACKING; TRACKING foo; TRACKING ON foo; TRACKING foo bar; TRACKING OFF; TRACKING OFF OPTIN OPTOUT BCAST; TRACKINGINFO x; GETREDIR x; CACHING; CACHING YES NO",
		"TRACKING ON REDIRECT; TRACKING ON REDIRECT x; TRACKING ON REDIRECT 999999; TRACKING ON REDIRECT 0; TRACKING ON REDIRECT -1; TRACKING OFF REDIRECT 999999; TRACKINGINFO",
		"TRACKING ON REDIRECT ME REDIRECT ME; TRACKING ON REDIRECT ME; TRACKINGINFO; TRACKING ON; TRACKINGINFO; GETREDIR; TRACKING OFF; GETREDIR",
		"TRACKING ON PREFIX a; TRACKING ON PREFIX; TRACKING ON BCAST PREFIX; TRACKING ON PREFIX a BCAST; TRACKINGINFO; TRACKING ON; TRACKING ON OPTIN; TRACKING ON BCAST OPTIN",
		"TRACKING ON BCAST PREFIX b PREFIX a; TRACKINGINFO; TRACKING ON BCAST PREFIX ab; TRACKING ON BCAST PREFIX b; TRACKING ON BCAST PREFIX c NOLOOP; TRACKINGINFO; TRACKING OFF; TRACKINGINFO",
		"TRACKING ON BCAST PREFIX a PREFIX ab; TRACKINGINFO; TRACKING ON BCAST; TRACKINGINFO; TRACKING ON BCAST; TRACKINGINFO; TRACKING ON BCAST PREFIX a",
		"TRACKING ON BCAST PREFIX x\r\ny PREFIX x; TRACKING ON BCAST PREFIX x\x00y PREFIX x; TRACKINGINFO",
		"TRACKING ON OPTIN OPTOUT; TRACKING ON OPTIN BCAST; TRACKING ON OPTIN; TRACKINGINFO; TRACKING ON OPTOUT; TRACKING ON BCAST; TRACKING ON NOLOOP; TRACKINGINFO; TRACKING ON OPTOUT NOLOOP; TRACKINGINFO",
		"CACHING YES; CACHING foo; TRACKING ON; CACHING YES; CACHING NO; CACHING foo; TRACKING ON OPTIN; CACHING NO; CACHING YES; TRACKINGINFO; CACHING YES; ID; TRACKINGINFO; PING; TRACKINGINFO",
		"TRACKING ON OPTOUT; CACHING YES; CACHING NO; TRACKINGINFO; GET k; TRACKINGINFO; CACHING NO; NOSUCH; TRACKINGINFO; CACHING NO; GET; TRACKINGINFO; CACHING NO; foo; TRACKINGINFO",
		"TRACKING ON OPTIN; CACHING YES; TRACKING ON OPTIN; TRACKINGINFO; TRACKING OFF; TRACKINGINFO; TRACKING ON OPTIN; TRACKINGINFO; RESET; TRACKINGINFO; GETREDIR",
	} {
		for _, proto := range []string{"2", "3"} {
			say := func(network, address string) (all []string) {
				p := dial(t, network, address)
				me := decimal(p.id())
				p.do("HELLO", proto)
				for line := range strings.SplitSeq(script, "; ") {
					args := strings.Split(strings.ReplaceAll(line, "ME", me), " ")
					switch args[0] {
					case "PING", "GET", "NOSUCH", "RESET":
					default:
						args = append([]string{"CLIENT"}, args...)
					}
					all = append(all, line+": "+strings.ReplaceAll(p.do(args...), ":"+me+"\r", ":ME\r"))
				}
				return all
			}
			assert.Equal(t, say("unix", redis), say("unix", n.addr.String()), script)
		}
	}
}

// heard returns the keys of all invalidations that the client got since the last call, in order; "*" stands
// for all keys. It sends PING twice: everything pushed before the first one arrives before the reply to the
// second.
func heard(t *testing.T, p *testClient) (keys []string) {
	for i := range 2 {
		if balanced && i == 0 { // after a read, the node has applied the writes of the others
			p.send(request("EVAL_RO", "redis.call('DBSIZE') return 'PONG'", "0"))
		} else {
			p.send(request("PING"))
		}
		for {
			v, _, err := resp.Decode([]byte(p.read()))
			require.NoError(t, err)
			if v.Kind != resp.KindPush {
				require.Equal(t, "PONG", string(v.Text))
				break
			}
			switch {
			case string(v.List[0].Text) != "invalidate":
				keys = append(keys, string(v.List[0].Text))
				require.Positive(t, v.List[1].Int)
			case v.List[1].Null:
				keys = append(keys, "*")
			}
			for _, k := range v.List[1].List {
				keys = append(keys, string(k.Text))
			}
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

func TestInvalidationsAreThoseOfRedis(t *testing.T) {
	redis := startRedis(t)
	n := startCompared(t, "unix")
	// Two intended differences are not tested. In Redis, SWAPDB sends no invalidations, and SET of an
	// expired key sends one although the key did not exist for clients.
	//
	// The script names the client of each command. w writes without tracking. d tracks its reads. l uses
	// NOLOOP, i OPTIN, o OPTOUT, and b BCAST with two prefixes. r redirects its invalidations to e, which
	// disconnects later.
	script := `d SET a 1; w GET a; d GET a; w SET a 2; w SET a 3; d GET a; d SET a 4; l GET a; l SET a 5; w SET a 6; l GET a; w SET a 7
		d GET none; w DEL none; w SET none 1; d MGET a b c; w MSET a 1 b 2 d 3; d EXISTS e; w INCR e; d TTL e; w EXPIRE e 1000; d TYPE e; w PERSIST e; w PERSIST e
		d STRLEN x; w APPEND x y; d GETRANGE x 0 1; w SETRANGE x 3 z; d OBJECT ENCODING x; w GETDEL x; d GETEX x; w SET x 1; d GETEX x; w SET x 2; d GET x; w GETEX x EX 100
		d GET x; w GETEX x; w SETNX x 1; w SET x 9 NX; w INCRBY x y; w RENAME x y; d MGET y z; w RENAME y z; d MGET y z; w COPY z y; w COPY z y; w COPY z y REPLACE
		d GET z; w MOVE z 1; d GET q; w COPY y q DB 1; i GET a; w SET a 1; i CLIENT CACHING YES; i GET a; i GET b; w SET b 1; w SET a 2
		o GET a; w SET a 3; o CLIENT CACHING NO; o GET a; w SET a 4; o CLIENT CACHING NO; o PING; o GET a; w SET a 5
		d GET a; w FLUSHDB; w SET a 1; d GET a; l GET a; l FLUSHALL; r GET a; w SET a 1; r GET a; e QUIT; w SET a 2; r GET a; w SET a 3; r CLIENT TRACKINGINFO
		d GET p; w SET p 1; w EXPIRE p -1; d GET p; w UNLINK p; d SCAN 0; d KEYS *; d RANDOMKEY; d DBSIZE; w SET p 2
		d GETBIT t 1; w SETBIT t 1 1; w SETBIT t 1 1; d BITCOUNT t; w SETBIT t 1 1; w SETBIT t 1 0; d BITFIELD_RO t GET u8 0; w BITFIELD t GET u8 0; w BITFIELD t INCRBY u8 0 64
		d BITPOS t 1; d GET u; w BITOP NOT u t; w BITOP AND t none; d GET u; w SET u 1
		d CLIENT TRACKING OFF; w SET p 3; d GET p; w SET p 4; d CLIENT TRACKING ON; d GET p; w SET p 5; d RESET; d HELLO 3; w SET p 6`
	run := func(address string) (all []string) {
		peers := map[string]*testClient{}
		for name := range strings.SplitSeq("wdlieobr", "") { // behind a load balancer, e and r share a node
			peers[name] = dial(t, "unix", address)
			peers[name].do("HELLO", "3")
		}
		for name, options := range map[string]string{"d": "", "l": "NOLOOP", "i": "OPTIN", "o": "OPTOUT", "b": "BCAST PREFIX p PREFIX a NOLOOP", "r": "REDIRECT " + decimal(peers["e"].id())} {
			require.Equal(t, "+OK\r\n", peers[name].do(append([]string{"CLIENT", "TRACKING", "ON"}, strings.Fields(options)...)...))
		}
		e := decimal(peers["e"].id())
		for step := range strings.SplitSeq(strings.ReplaceAll(script, "\n\t\t", "; "), "; ") {
			f := strings.Fields(step)
			reply := peers[f[0]].do(f[1:]...)
			flushed := reply == ">2\r\n$10\r\ninvalidate\r\n_\r\n"
			if flushed { // Redis sends it before the reply to FLUSHALL
				reply = peers[f[0]].read()
			}
			if f[1] == "HELLO" || f[1] == "QUIT" || f[1] == "RANDOMKEY" || f[1] == "KEYS" {
				reply = ""
			}
			if f[1] == "QUIT" {
				peers[f[0]].rest()
				delete(peers, f[0])
				for strings.Contains(peers["w"].do("CLIENT", "LIST"), "id="+e+" ") {
				}
			}
			told := ""
			for _, name := range []string{"d", "l", "i", "o", "b", "e", "r"} {
				if p := peers[name]; p != nil {
					keys := heard(t, p)
					if flushed && name == f[0] {
						keys = append(keys, "*")
					}
					if keys != nil {
						told += " " + name + " " + strings.Join(keys, ",")
					}
				}
			}
			all = append(all, step+":"+told+" "+strings.ReplaceAll(reply, ":"+e+"\r", ":E\r"))
		}
		return all
	}
	assert.Equal(t, run(redis), run(n.addr.String()))
}

// TestChangesAreThoseOfRedis sends random commands, and compares the invalidations of a client that
// broadcasts. So both servers must agree on which commands change a key.
func TestChangesAreThoseOfRedis(t *testing.T) {
	redis := startRedis(t)
	n := startCompared(t, "unix")
	g := &generator{rand.New(rand.NewPCG(3, 4))}
	type side struct{ writer, hearer *testClient }
	var sides []side
	for _, address := range []string{redis, n.addr.String()} {
		s := side{dial(t, "unix", address), dial(t, "unix", address)}
		s.hearer.do("HELLO", "3")
		s.hearer.do("CLIENT", "TRACKING", "ON", "BCAST")
		sides = append(sides, s)
	}
	told := 0
	for range 4000 {
		args := g.data()
		if len(args) == 0 || strings.EqualFold(args[0], "swapdb") || strings.EqualFold(args[0], "quit") || strings.EqualFold(args[0], "hello") {
			continue
		}
		var got [2][]string
		for i, s := range sides {
			s.writer.do(args...)
			got[i] = heard(t, s.hearer)
		}
		told += len(got[0])
		require.Equal(t, got[0], got[1], "%.100q", args)
	}
	assert.Greater(t, told, 500, strconv.Itoa(told))
}

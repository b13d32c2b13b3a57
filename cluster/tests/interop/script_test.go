//go:build interop

package interop

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache/script"
)

// In these conversations _ is a space within a word, and #text is the digest of a script.
var scriptConversations = []string{
	"EVAL return(1) 0; EVAL return(1); EVAL; EVAL return(1) x; EVAL return(1) -1; EVAL return(1) 1; EVAL return(1) 2 a; EVAL return(1) 1.5",
	"EVAL return_{KEYS[1],KEYS[2],ARGV[1],ARGV[2]} 2 a b c; EVAL return_#ARGV 0 a b c; EVAL return_#KEYS 2 a a",
	"EVALSHA #return(7) 0; SCRIPT LOAD return(7); EVALSHA #return(7) 0; EVALSHA_RO #return(7) 0; SCRIPT FLUSH; EVALSHA #return(7) 0; EVALSHA_RO #return(7) 0",
	"EVAL return(7) 0; EVALSHA #return(7) 0; SCRIPT EXISTS #return(7) #return(8) x; SCRIPT FLUSH SYNC; SCRIPT EXISTS #return(7); SCRIPT FLUSH ASYNC; SCRIPT FLUSH x; SCRIPT FLUSH SYNC x",
	"EVALSHA x 0; EVALSHA #return(7) x; EVALSHA #return(7) 3; EVALSHA ffffffffffffffffffffffffffffffffffffffff 0; EVALSHA; EVALSHA x",
	"SCRIPT; SCRIPT x; SCRIPT LOAD; SCRIPT LOAD a b; SCRIPT EXISTS; SCRIPT KILL; SCRIPT KILL x; SCRIPT LOAD return_(; EVAL return_( 0; EVAL_RO x 0; SCRIPT LOAD x=1_y",
	"EVAL redis.call('SET',KEYS[1],ARGV[1]) 1 a 5; GET a; EVAL return(redis.call('INCRBY',KEYS[1],ARGV[1])) 1 a 3; EVAL return(redis.call('GET',KEYS[1])) 1 a; EVAL return(redis.call('GET',KEYS[1])) 1 none",
	"SET a x; EVAL return(redis.call('INCR',KEYS[1])) 1 a; EVAL return(redis.pcall('INCR',KEYS[1])) 1 a; EVAL return(redis.call('LPUSH',KEYS[1],1)) 1 a; EVAL return(redis.call('FOO')) 0; EVAL return(redis.pcall('FOO')) 0; EVAL return(redis.call('GET')) 0",
	"EVAL redis.call('SET','a',1)_error('x') 0; GET a; EVAL error({err='MY_code'}) 0; EVAL return(redis.error_reply('MY_code')) 0; EVAL return(redis.error_reply('code')) 0; EVAL return(redis.status_reply('FINE')) 0; EVAL return(nothing) 0; EVAL nothing=1 0",
	"EVAL_RO return(redis.call('SET',KEYS[1],1)) 1 a; EVAL_RO return(redis.pcall('SET',KEYS[1],1)) 1 a; EVAL_RO return(redis.call('GET',KEYS[1])) 1 a; EXISTS a; SCRIPT LOAD return(redis.call('DEL','a')); EVALSHA_RO #return(redis.call('DEL','a')) 0",
	"MULTI; EVAL return(redis.call('INCR',KEYS[1])) 1 a; EVALSHA #return(none) 0; SET a 9; EVAL return(redis.call('GET',KEYS[1])) 1 a; EVAL x 0; EVAL return(1) x; EXEC; GET a",
	"MULTI; EVAL; EXEC; MULTI; SCRIPT LOAD return(3); EVALSHA #return(3) 0; SCRIPT EXISTS #return(3); EXEC; MULTI; EVAL return(1) 5; EXEC",
	"MULTI; SCRIPT FLUSH; EVAL return(redis.call('SET','a','1')) 0; EVALSHA #return(redis.call('SET','a','1')) 0; SCRIPT KILL; EXEC; GET a",
	"WATCH a; EVAL redis.call('SET',KEYS[1],1) 1 a; MULTI; PING; EXEC; WATCH a; EVAL return(redis.call('GET',KEYS[1])) 1 a; MULTI; PING; EXEC; WATCH a; EVAL redis.call('DEL','a') 0; MULTI; PING; EXEC",
	"EVAL return(redis.call('SELECT',3)) 0; SET a 0; EVAL redis.call('SELECT',3)_redis.call('SET','a',3)_return(redis.call('GET','a')) 0; GET a; SELECT 3; GET a; EVAL return(redis.call('SELECT',99)) 0",
	"EVAL return(redis.call('MULTI')) 0; EVAL return(redis.call('EVAL','return(1)',0)) 0; EVAL return(redis.call('SUBSCRIBE','a')) 0; EVAL return(redis.call('WATCH','a')) 0; EVAL return(redis.call('SAVE')) 0; EVAL return(redis.call('AUTH','a')) 0",
	"XADD k 1 a 1; EVAL return(redis.call('XREAD','STREAMS','k','0')) 0; EVAL return(redis.call('XREAD','STREAMS','k','$')) 0",
	"EVAL redis.call('HSET',KEYS[1],'f','1')_return(redis.call('HGETALL',KEYS[1])) 1 h; EVAL redis.setresp(3)_return(redis.call('HGETALL',KEYS[1])) 1 h; EVAL redis.setresp(3)_return(redis.call('ZADD',KEYS[1],'INCR','1.5','m')) 1 z; EVAL return(redis.call('ZSCORE',KEYS[1],'m')) 1 z",
	"EVAL return(redis.call('EXPIRE',KEYS[1],100)) 1 a; EVAL redis.call('SET',KEYS[1],1,'EX',100)_return(redis.call('TTL',KEYS[1])) 1 a; EVAL return(redis.call('SET',KEYS[1],1,'EX',0)) 1 a; EVAL return(redis.call('SET',KEYS[1],2,'NX')) 1 a",
	"CONFIG SET maxmemory 1; EVAL return(redis.pcall('SET',KEYS[1],1)) 1 a; EVAL return(redis.pcall('SET','a',1)) 0; EVAL return(redis.call('GET',KEYS[1])) 1 a; EVAL return(redis.call('DEL',KEYS[1])) 1 a; EVAL return(1) 0; EVAL #!lua\nreturn(1) 0; EVAL #!lua_flags=allow-oom\nreturn(redis.call('SET','a',1)) 0; CONFIG SET maxmemory 0",
	"EVAL #!lua_flags=no-writes\nreturn(redis.call('SET','a',1)) 0; EVAL #!lua\nreturn(redis.call('GET','a')) 0; EVAL #!lua_flags=x\nreturn(1) 0; EVAL #!lua_name=x\nreturn(1) 0; EVAL #!python\nreturn(1) 0; EVAL #!lua 0; EVAL_RO #!lua\nreturn(1) 0; EVAL_RO #!lua_flags=no-writes,allow-oom\nreturn(1) 0; EVAL #!lua_flags=no-cluster,allow-stale\nreturn(1) 0; EVAL #!lua_flags=\nreturn(1) 0",
	"EVAL return(redis.call('PING')) 0; EVAL return(redis.call('ECHO','a')) 0; EVAL return(redis.call('DBSIZE')) 0; SET a 1; EVAL return(redis.call('KEYS','*')) 0; EVAL return(redis.call('FLUSHALL')) 0; EVAL return(redis.call('DBSIZE')) 0; EVAL return(redis.call('RANDOMKEY')) 0",
}

func TestScriptsReplyAsInRedis(t *testing.T) { // scripts:L1
	testScriptConversations(t, scriptConversations, "_")
}

// testScriptConversations compares the replies to conversations in which a character stands for a space within a word.
func testScriptConversations(t *testing.T, conversations []string, space string) {
	redis, n := startRedis(t, redisSettings...), startCompared(t, "unix", ourSettings...)
	for _, conversation := range conversations {
		for _, proto := range []string{"2", "3"} {
			for _, pipelined := range []bool{false, true} {
				say := func(address string) (all []string) {
					p := dial(t, "unix", address)
					p.do("HELLO", proto)
					p.do("FLUSHALL")
					p.do("SCRIPT", "FLUSH")
					p.do("FUNCTION", "FLUSH")
					input, lines := "", strings.Split(conversation, "; ")
					for _, line := range lines {
						words := strings.Split(line, " ")
						for i, word := range words {
							words[i] = strings.ReplaceAll(word, space, " ")
							if text, ok := strings.CutPrefix(words[i], "#"); ok && !strings.HasPrefix(text, "!") {
								words[i] = script.Digest([]byte(text))
							}
						}
						words[0] = strings.ReplaceAll(words[0], " ", space)
						if pipelined {
							input += request(words...)
						} else {
							p.send(request(words...))
							all = append(all, line+": "+p.read())
						}
					}
					if pipelined {
						p.send(input)
						for _, line := range lines {
							all = append(all, line+": "+p.read())
						}
					}
					return all
				}
				assert.Equal(t, say(redis), say(n.addr.String()), "RESP%s, pipelined %v: %s", proto, pipelined, conversation)
			}
		}
	}
}

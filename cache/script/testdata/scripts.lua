return 1
---
return {1, 2, {3, 'x'}, 3.99, -3.99, 1e30, 0/0, 1/0}
---
return {1, nil, 3}
---
return {}
---
return function() end
---
return true
---
return false
---
return
---
return nil
---
return 1, 2
---
return {true, false, 'x'}
---
return KEYS
---
return ARGV
---
return {#KEYS, #ARGV, KEYS[1], ARGV[3], KEYS[3]}
---
return {err = 'no code'}
---
return {err = 'CODE text'}
---
return {ok = 'fine'}
---
return {ok = 'a\r\nb'}
---
return {err = 5}
---
return {double = 3.25}
---
return {double = 1e100}
---
return {big_number = '12345678901234567890'}
---
return {verbatim_string = {string = 'text', format = 'txt'}}
---
return {verbatim_string = {string = 'text'}}
---
return {map = {a = 1, b = 2, c = {1, 2}}}
---
return {set = {a = true, b = true}}
---
redis.setresp(3) return {true, false, nil}
---
redis.setresp(3) return false
---
redis.setresp(3) return true
---
redis.setresp(4)
---
redis.setresp()
---
return redis.error_reply('My Err')
---
return redis.error_reply('Err')
---
return redis.error_reply('-ERR x y')
---
return redis.error_reply()
---
return redis.status_reply('x')
---
return redis.status_reply(5)
---
return redis.sha1hex('')
---
return redis.sha1hex('a')
---
return redis.sha1hex()
---
return redis.call('set', KEYS[1], 'value')
---
return redis.call('get', KEYS[1])
---
return redis.call('get', KEYS[2])
---
return type(redis.call('get', KEYS[2]))
---
return redis.call('GeT', KEYS[1])
---
return redis.call('lpush', KEYS[1], 'x')
---
return redis.pcall('lpush', KEYS[1], 'x')
---
return {pcall(redis.call, 'lpush', KEYS[1], 'x')}
---
return {pcall(redis.call, 'nothing')}
---
local e = redis.pcall('lpush', KEYS[1], 'x') local s = '' for k, v in pairs(e) do s = s .. k .. '=' .. tostring(v) .. ';' end return s
---
local e = redis.pcall('nothing') local s = '' for k, v in pairs(e) do s = s .. k .. '=' .. tostring(v) .. ';' end return s
---
return redis.call()
---
return redis.call({})
---
return redis.call('get', {})
---
return redis.call('get', nil)
---
return redis.call('nothing')
---
return redis.call('get')
---
return redis.pcall('get')
---
return redis.call('incr', KEYS[1])
---
local n = 0 for i = 1, 10 do n = redis.call('incr', KEYS[2]) end return n
---
return redis.call('del', KEYS[1], KEYS[2])
---
return {redis.call('set', KEYS[1], 0.1), redis.call('get', KEYS[1]), redis.call('set', KEYS[1], 1e20), redis.call('get', KEYS[1]), redis.call('set', KEYS[1], 3), redis.call('get', KEYS[1]), redis.call('set', KEYS[1], 1e15), redis.call('get', KEYS[1]), redis.call('set', KEYS[1], -1.5e-7), redis.call('get', KEYS[1]), redis.call('set', KEYS[1], 1/0), redis.call('get', KEYS[1])}
---
redis.call('del', KEYS[1]) redis.call('rpush', KEYS[1], 'a', 'b', 'c') return redis.call('lrange', KEYS[1], 0, -1)
---
return #redis.call('lrange', KEYS[1], 0, -1)
---
redis.call('del', KEYS[1]) redis.call('hset', KEYS[1], 'f', 1, 'g', 2) return redis.call('hgetall', KEYS[1])
---
redis.setresp(3) return redis.call('hgetall', KEYS[1])
---
redis.setresp(3) return redis.call('hgetall', KEYS[1]).map.f
---
redis.call('del', KEYS[1]) redis.call('sadd', KEYS[1], 1) return redis.call('smembers', KEYS[1])
---
redis.setresp(3) return redis.call('smembers', KEYS[1])
---
redis.call('del', KEYS[1]) redis.call('zadd', KEYS[1], 1.5, 'a', 2, 'b') return redis.call('zrange', KEYS[1], 0, -1, 'withscores')
---
redis.setresp(3) return redis.call('zscore', KEYS[1], 'a')
---
redis.setresp(3) return redis.call('zscore', KEYS[1], 'a').double * 2
---
return redis.call('zscore', KEYS[1], 'a')
---
redis.setresp(3) return redis.call('zscore', KEYS[1], 'x')
---
return redis.call('zrangebyscore', KEYS[1], '-inf', '+inf', 'limit', 0, 1)
---
return {redis.call('ping'), redis.call('ping', 'x'), redis.call('echo', 'y'), redis.call('select', 1), redis.call('get', KEYS[1]), redis.call('select', 0), redis.call('type', KEYS[1])}
---
return redis.call('select', 99)
---
return redis.call('exists', KEYS[1])
---
return {redis.call('set', KEYS[2], 'x', 'px', 5000), redis.call('pttl', KEYS[2]) <= 5000, redis.call('set', KEYS[2], 'y', 'nx'), redis.call('set', KEYS[2], 'y', 'xx', 'keepttl')}
---
if redis.call('get', KEYS[2]) == 'y' then return redis.call('del', KEYS[2]) else return 0 end
---
error('boo')
---
error({err = 'CODE text'})
---
error()
---
error(5)
---
local x = nil
return x.y
---
local function f()
  redis.call('nothing')
end
f()
---
return x
---
return redis.log(redis.LOG_DEBUG, 'x')
---
redis.log(1)
---
redis.log('x', 'y')
---
redis.log(9, 'y')
---
redis.set_repl(redis.REPL_ALL)
---
redis.set_repl(9)
---
return redis.replicate_commands()
---
x x
---
return cjson.encode(redis.call('time')) ~= nil
---
local t = {} for i = 1, 5 do t[i] = redis.call('incr', KEYS[2]) end return t
---
return redis.call('object', 'encoding', KEYS[2])
---
return redis.call('object')
---
return redis.call('dbsize')
---
return #redis.call('keys', '*')
---
redis.call('flushall') return redis.call('scan', 0)
---
local r = {} for _, n in ipairs{1e17, 2^62, 2^62 + 2^11, -2^63, 5e18, 1e21, 0 * -1, 1e-5, 1e-7, 5e-324, 1/3} do r[#r + 1] = redis.call('echo', n) end return r
---
return {{err = 'E a\0b'}, {ok = 'a\0b'}}
---
return redis.set_repl()
---
local began = os.clock() for i = 1, 1e6 do end return {os.clock() > began, os.clock() - began < 100, {pcall(function() os.x = 1 end)}}
---
cjson.decode_array_with_array_mt(true) local t = cjson.decode('{"a":[],"b":[1],"c":{}}') t.b.x = 1
local r = {cjson.encode(t.a), cjson.encode(t.b), cjson.encode(t.c), {pcall(function() getmetatable(t.a).x = 1 end)}}
cjson.decode_array_with_array_mt(false) return {r, cjson.encode(cjson.decode('[]'))}
---
return {cjson.encode(setmetatable({a = 1}, {__is_cjson_array = 1})), cjson.encode(setmetatable({}, {__is_cjson_array = false}))}

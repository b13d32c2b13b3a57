-- nothing: 
return 1
---
-- release of a lock: token
if redis.call('get',KEYS[1]) == ARGV[1] then return redis.call('del',KEYS[1]) else return 0 end
---
-- lock and release: token 10000
if not redis.call('set', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then return -1 end
if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) else return 0 end
---
-- window limiter: 10000 1000000000
local n = redis.call('INCR', KEYS[1])
if n == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end
if n > tonumber(ARGV[2]) then return {0, redis.call('PTTL', KEYS[1])} end
return {1, tonumber(ARGV[2]) - n}
---
-- limiter of redis_rate: 1000000 1000000 1 1
redis.replicate_commands()
local rate_limit_key = KEYS[1]
local burst = ARGV[1]
local rate = ARGV[2]
local period = ARGV[3]
local cost = tonumber(ARGV[4])
local emission_interval = period / rate
local increment = emission_interval * cost
local burst_offset = emission_interval * burst
local jan_1_2017 = 1483228800
local now = redis.call("TIME")
now = (now[1] - jan_1_2017) + (now[2] / 1000000)
local tat = redis.call("GET", rate_limit_key)
if not tat then
  tat = now
else
  tat = tonumber(tat)
end
tat = math.max(tat, now)
local new_tat = tat + increment
local allow_at = new_tat - burst_offset
local diff = now - allow_at
local remaining = diff / emission_interval
if remaining < 0 then
  local reset_after = tat - now
  local retry_after = diff * -1
  return {
    0,
    0,
    tostring(retry_after),
    tostring(reset_after),
  }
end
local reset_after = new_tat - now
if reset_after > 0 then
  redis.call("SET", rate_limit_key, new_tat, "EX", math.ceil(reset_after))
end
local retry_after = -1
return {cost, remaining, tostring(retry_after), tostring(reset_after)}
---
-- job of a queue: {"x":1} {"delay":0,"attempts":3,"backoff":{"type":"fixed","delay":1000}}
local prefix = KEYS[1]
local waitKey, activeKey, idKey, eventsKey = prefix .. ':wait', prefix .. ':active', prefix .. ':id', prefix .. ':events'
local opts = cjson.decode(ARGV[2])
local function storeJob(jobIdKey, name, data, timestamp)
  local json = cjson.encode(opts)
  local optional = {}
  if opts['delay'] ~= nil then table.insert(optional, 'delay') table.insert(optional, opts['delay']) end
  redis.call('HMSET', jobIdKey, 'name', name, 'data', data, 'opts', json, 'timestamp', timestamp, 'priority', opts['priority'] or 0, unpack(optional))
end
local function addJobInTarget(target, jobId) redis.call(opts['lifo'] and 'RPUSH' or 'LPUSH', target, jobId) end
local jobId = redis.call('INCR', idKey)
local jobIdKey = prefix .. ':' .. jobId
storeJob(jobIdKey, 'test', ARGV[1], 1700000000000)
addJobInTarget(waitKey, jobId)
local id = redis.call('RPOPLPUSH', waitKey, activeKey)
if id then
  local jobKey = prefix .. ':' .. id
  redis.call('SET', jobKey .. ':lock', 'token', 'PX', 30000)
  redis.call('HSET', jobKey, 'processedOn', 1700000000001)
  local job = redis.call('HGETALL', jobKey)
  if redis.call('GET', jobKey .. ':lock') == 'token' then
    redis.call('DEL', jobKey .. ':lock')
    redis.call('LREM', activeKey, -1, id)
    redis.call('DEL', jobKey)
  end
  return {job, id}
end
---
-- report from a hash:
if redis.call('EXISTS', KEYS[1]) == 0 then
  for i = 1, 50 do redis.call('HSET', KEYS[1], 'item:' .. i, 'some value') end
end
local reply, items, lines = redis.call('HGETALL', KEYS[1]), {}, {}
for i = 2, #reply, 2 do items[reply[i - 1]] = reply[i] end
for name, value in pairs(items) do table.insert(lines, string.format('%s: %s', name:match('%d+'), value)) end
table.sort(lines)
return table.concat(lines, ', ')

//go:build processes

package drill

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/stretchr/testify/require"
)

// The keys and scripts of a queue that works like that of Laravel. Its times are numbers of steps.
const (
	waitingKey  = "queues:default"
	delayedKey  = waitingKey + ":delayed"
	reservedKey = waitingKey + ":reserved"
	notifyKey   = waitingKey + ":notify"

	pushScript = `redis.call('rpush', KEYS[1], ARGV[1]) redis.call('rpush', KEYS[2], 1)`

	popScript = `local job = redis.call('lpop', KEYS[1])
if not job then return false end
local reserved = cjson.decode(job)
reserved.attempts = reserved.attempts + 1
reserved = cjson.encode(reserved)
redis.call('zadd', KEYS[2], ARGV[1], reserved)
redis.call('lpop', KEYS[3])
return reserved`

	migrateScript = `local due = redis.call('zrangebyscore', KEYS[1], '-inf', ARGV[1])
if #due > 0 then redis.call('zremrangebyrank', KEYS[1], 0, #due - 1) end
for i = 1, #due, 100 do
	local last = math.min(i + 99, #due)
	redis.call('rpush', KEYS[2], unpack(due, i, last))
	for _ = i, last do redis.call('rpush', KEYS[3], 1) end
end
return #due`

	sizeScript = `return redis.call('llen', KEYS[1]) + redis.call('zcard', KEYS[2]) + redis.call('zcard', KEYS[3])`
)

// batch is the most jobs in one pipeline.
const batch = 50

// scriptQueue is the producers and workers of that queue. A job may run twice, but must run.
type scriptQueue struct {
	*site
	next    int
	pending map[int]bool // the jobs that were acknowledged, and have not run
}

func newScriptQueue(s *site) *scriptQueue { return &scriptQueue{site: s, pending: map[int]bool{}} }

// push adds jobs, and reports whether the server has accepted all.
func (q *scriptQueue) push(n int, data string) bool {
	return q.produce(n, data, "EVAL", pushScript, "2", waitingKey, notifyKey)
}

func (q *scriptQueue) pushDelayed(n int, data string, due int) {
	q.produce(n, data, "ZADD", delayedKey, strconv.Itoa(due))
}

// produce sends a command for each new job, with the job as its last argument.
func (q *scriptQueue) produce(n int, data string, command ...string) (accepted bool) {
	var commands [][]string
	for i := range n {
		job := fmt.Sprintf(`{"id":%d,"attempts":0,"data":"%s"}`, q.next+i, data)
		commands = append(commands, append(slices.Clone(command), job))
	}
	before := len(q.pending)
	for _, v := range q.try(q.at(q.next), commands...) {
		if v.Err() == "" {
			q.tally.add(jobs, 1)
			q.pending[q.next] = true
		} else {
			q.tally.harm(failures, "a new job: "+v.Err())
		}
		q.next++
	}
	return len(q.pending) == before+n
}

// work tries once to run each job that is due. That includes the reserved ones, whose workers have got no reply.
func (q *scriptQueue) work(now int) {
	n, due := q.at(now), strconv.Itoa(now)
	waiting := q.pipeline(n,
		[]string{"EVAL", migrateScript, "3", delayedKey, waitingKey, notifyKey, due},
		[]string{"EVAL", migrateScript, "3", reservedKey, waitingKey, notifyKey, due},
		[]string{"LLEN", waitingKey})[2]
	pop := [][]string{{"EVAL", popScript, "3", waitingKey, reservedKey, notifyKey, due}}
	for left := int(waiting.Int); left > 0; left -= batch {
		var deletions [][]string
		for _, v := range q.pipeline(n, slices.Repeat(pop, min(left, batch))...) {
			if v.Err() == "" && len(v.Text) > 0 {
				delete(q.pending, q.idOf(v.Text))
				deletions = append(deletions, []string{"ZREM", reservedKey, string(v.Text)})
			}
		}
		q.pipeline(n, deletions...)
	}
}

// idOf returns the id of a job. Decoding all of each job would take much of the time of a large backlog.
func (q *scriptQueue) idOf(job []byte) (id int) {
	_, rest, _ := bytes.Cut(job, []byte(`"id":`))
	_, err := fmt.Fscan(bytes.NewReader(rest), &id)
	require.NoError(q.t, err, "%.100s", job)
	return id
}

// settle runs all jobs, also the delayed ones. Those that no worker can get are lost.
func (q *scriptQueue) settle() {
	const attempts = 5 // each outage can leave reserved jobs for the next attempt
	var left int64
	for range attempts {
		q.work(math.MaxInt32)
		left = q.do(q.at(0), "EVAL", sizeScript, "3", waitingKey, delayedKey, reservedKey).Int
		if left == 0 {
			break
		}
	}
	for id := range q.pending {
		q.tally.harm(lostJobs, fmt.Sprintf("job %d has not run, and the queue has %d jobs", id, left))
	}
	clear(q.pending)
}

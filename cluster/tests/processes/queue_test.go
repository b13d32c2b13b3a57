//go:build processes

package processes

import (
	"flag"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
	"duva/resp/proctest"
)

var queueKills = flag.Int("queue.kills", 10, "how often the leader of the job queue is killed")

// TestProcessesLoseNoJobWithTheirLeader kills the leader of a replicated server again and again, while clients of the followers push jobs,
// take them and count them. These clients must not notice: none of them gets an error or connects again, each write takes effect exactly
// once, and subscriptions and waits from before the failover are served after it.
func TestProcessesLoseNoJobWithTheirLeader(t *testing.T) {
	q := &jobQueue{trio: startTrio(t)}
	for range *queueKills {
		q.failOver()
	}

	t.Logf("%d jobs, %d failovers", len(q.pushed), *queueKills)
	assert.Empty(t, miscounted(q.pushed, q.received), "jobs that the workers have not received exactly once")
	slices.Sort(q.counts)
	for i, count := range q.counts {
		require.EqualValues(t, i+1, count, "the replies of INCR must have no gap and no repetition")
	}
	for _, address := range q.addresses {
		c := q.connect(address)
		taken := slices.DeleteFunc(textsOf(q.must(c.Do("LRANGE", "taken", "0", "-1"))), func(job string) bool { return job == lastJob })
		assert.Empty(t, miscounted(q.pushed, taken), "jobs that %s has not stored exactly once", address)
		assert.Zero(t, q.must(c.Do("LLEN", "jobs")).Int, address)
		assert.Equal(t, strconv.Itoa(len(q.pushed)), string(q.must(c.Do("GET", "count")).Text), address)
	}
}

// lastJob ends the worker that receives it.
const lastJob = "last"

// jobQueue is an application, and the record of the replies that its clients have received.
type jobQueue struct {
	*trio
	numbers atomic.Int64 // of jobs

	mu       sync.Mutex
	pushed   []string // jobs whose LPUSH was acknowledged
	received []string // replies of BLMOVE
	counts   []int64  // replies of INCR
}

// failOver connects clients to the followers, and kills the leader while they work. Then it ends the clients and restarts that node.
func (q *jobQueue) failOver() {
	leader, followers := q.roles()
	var subscribers, sleepers, workers []*proctest.Client
	var producing, working sync.WaitGroup
	var stop atomic.Bool
	defer func() { // a failure leaves no client behind
		stop.Store(true)
		for _, c := range workers {
			c.Close()
		}
		producing.Wait()
		working.Wait()
	}()
	for _, i := range followers {
		subscribers, sleepers = append(subscribers, q.subscribe(q.addresses[i])), append(sleepers, q.sleep(q.addresses[i]))
		for range 2 {
			producer, worker := q.connect(q.addresses[i]), q.connect(q.addresses[i])
			workers = append(workers, worker)
			producing.Go(func() { assert.NoError(q.t, q.produce(producer, &stop), "a producer") })
			working.Go(func() { assert.NoError(q.t, q.work(worker), "a worker") })
		}
	}

	q.awaitJobs()
	q.kill(leader)
	q.awaitJobs()
	stop.Store(true)
	producing.Wait()

	c := q.connect(q.addresses[followers[0]])
	for range workers {
		q.must(c.Do("LPUSH", "jobs", lastJob))
	}
	working.Wait()
	require.EqualValues(q.t, len(subscribers), q.must(c.Do("PUBLISH", "news", "hello")).Int, "subscribers")
	q.must(c.Do("LPUSH", "alarm", "ring", "ring"))
	for i := range followers {
		require.Equal(q.t, []string{"message", "news", "hello"}, textsOf(q.must(subscribers[i].Receive())))
		require.Equal(q.t, []string{"alarm", "ring"}, textsOf(q.must(sleepers[i].Receive())))
		q.must(subscribers[i].Do("UNSUBSCRIBE"))
	}

	q.startNode(leader)
	q.awaitWhole()
}

// subscribe returns a client that has subscribed to the channel news.
func (q *jobQueue) subscribe(address string) *proctest.Client {
	c := q.connect(address)
	q.must(c.Do("SUBSCRIBE", "news"))
	return c
}

// sleep returns a client that waits for an element of the list alarm.
func (q *jobQueue) sleep(address string) *proctest.Client {
	c := q.connect(address)
	require.NoError(q.t, c.Send([]string{"BLPOP", "alarm", "0"}))
	q.await(func() bool {
		return field(string(q.must(proctest.Ask(address, "INFO", "clients")).Text), "blocked_clients") > 0
	}, "the client of %s does not wait", address)
	return c
}

// produce pushes and counts jobs until stop is set.
func (q *jobQueue) produce(c *proctest.Client, stop *atomic.Bool) error {
	for !stop.Load() {
		job := strconv.FormatInt(q.numbers.Add(1), 10)
		if err := c.Send([]string{"LPUSH", "jobs", job}, []string{"INCR", "count"}); err != nil {
			return err
		}
		if _, err := c.Receive(); err != nil {
			return fmt.Errorf("push job %s: %w", job, err)
		}
		count, err := c.Receive()
		if err != nil {
			return fmt.Errorf("count job %s: %w", job, err)
		}
		q.mu.Lock()
		q.pushed, q.counts = append(q.pushed, job), append(q.counts, count.Int)
		q.mu.Unlock()
	}
	return nil
}

// work takes jobs until it receives lastJob.
func (q *jobQueue) work(c *proctest.Client) error {
	for {
		job, err := c.Do("BLMOVE", "jobs", "taken", "RIGHT", "LEFT", "0")
		if err != nil || string(job.Text) == lastJob {
			return err
		}
		q.mu.Lock()
		q.received = append(q.received, string(job.Text))
		q.mu.Unlock()
	}
}

// awaitJobs waits until the workers have received 100 more jobs.
func (q *jobQueue) awaitJobs() {
	received := func() int {
		q.mu.Lock()
		defer q.mu.Unlock()
		return len(q.received)
	}
	goal := received() + 100
	q.await(func() bool { return received() >= goal || q.t.Failed() }, "the jobs do not continue")
	if q.t.Failed() {
		q.t.FailNow()
	}
}

func (q *jobQueue) connect(address string) *proctest.Client {
	c, err := proctest.Dial("tcp", address)
	require.NoError(q.t, err)
	q.t.Cleanup(func() { c.Close() })
	return c
}

func (q *jobQueue) must(v resp.Value, err error) resp.Value {
	q.t.Helper()
	require.NoError(q.t, err)
	return v
}

// miscounted returns how many times more than in want each element occurs in got, unless that is 0.
func miscounted(want, got []string) map[string]int {
	surplus := map[string]int{}
	for _, element := range got {
		surplus[element]++
	}
	for _, element := range want {
		if surplus[element]--; surplus[element] == 0 {
			delete(surplus, element)
		}
	}
	return surplus
}

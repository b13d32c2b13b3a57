package requestgate

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const (
	share   = 4 << 20
	quarter = share/4 - overheadBytes // the length of a request that counts a quarter of the share
)

func ask(g *Gate[int], count, length int) (tickets []*Ticket[int]) {
	for i := range count {
		t := &Ticket[int]{Client: i}
		g.Ask(t, length)
		tickets = append(tickets, t)
	}
	return tickets
}

func admitAll(g *Gate[int]) (clients []int) {
	for t := g.Admit(); t != nil; t = g.Admit() {
		clients = append(clients, t.Client)
	}
	return clients
}

func TestRequestsBeyondTheShareWaitInTheirOrder(t *testing.T) {
	g := &Gate[int]{Share: share}
	tickets := ask(g, 7, quarter)
	assert.Equal(t, Figures{Bytes: share, Waiting: 3, Delays: 3}, g.Figures())
	assert.Empty(t, admitAll(g))
	g.Leave(tickets[5])
	g.Leave(tickets[0])
	g.Leave(tickets[1])
	assert.True(t, ask(g, 1, LargeBytes)[0].Waits(), "a new request must not overtake")
	assert.Equal(t, []int{4, 6}, admitAll(g))
	g.Share = 0
	assert.Len(t, admitAll(g), 1)
}

func TestOneRequestOfAnySizeProceedsAndDelaysNobody(t *testing.T) {
	g := &Gate[int]{Share: share}
	ask(g, 1, quarter)
	ask(g, 1, 512<<20)
	ask(g, 1, quarter)
	assert.Zero(t, g.Figures().Delays)
}

func TestManyStalledUploadsDelayOthersOnlyBriefly(t *testing.T) {
	g := &Gate[int]{Share: share}
	stalled := ask(g, 200, quarter)
	last := ask(g, 1, quarter)[0]
	for range 10 * slowTicks {
		for _, s := range stalled {
			g.Upload(s)
			admitAll(g)
		}
		g.Tick()
		admitAll(g)
	}
	assert.False(t, last.Waits())
	for _, s := range stalled[:4] {
		g.Run(s, quarter, false)
	}
	assert.True(t, g.Shut(), "a slow upload counts again when it is complete")
}

func TestRunningRequestsLapseOnlyIfTheyMayWaitForLong(t *testing.T) {
	for slow, ticks := range map[bool]int{false: stallTicks, true: slowTicks} {
		g := &Gate[int]{Share: share}
		for _, ticket := range ask(g, 5, quarter)[:4] {
			g.Run(ticket, quarter, slow)
		}
		for range ticks {
			require.Empty(t, admitAll(g))
			g.Tick()
		}
		assert.Equal(t, []int{4}, admitAll(g))
	}
}

func TestASlowServerKeepsToTheShare(t *testing.T) {
	g := &Gate[int]{Share: share}
	for i, ticket := range ask(g, 20, quarter)[:16] {
		g.Run(ticket, quarter, false)
		for range stallTicks - 1 {
			g.Tick()
		}
		g.Leave(ticket)
		require.Equal(t, []int{i + 4}, admitAll(g))
	}
}

func TestTransactionsCannotStarveTheQueue(t *testing.T) {
	g := &Gate[int]{Share: share}
	execs := make([]Ticket[int], 10)
	for i := range execs {
		g.Run(&execs[i], quarter, false)
	}
	ask(g, 2, quarter)
	g.Leave(&execs[0])
	assert.Equal(t, []int{0}, admitAll(g))
}

func TestTimeAloneEmptiesTheGateAfterAnyHistory(t *testing.T) {
	for seed := range uint64(100) {
		r := rand.New(rand.NewPCG(seed, 0))
		g := &Gate[int]{Share: share}
		tickets := make([]Ticket[int], 20)
		for range 300 {
			switch ticket := &tickets[r.IntN(len(tickets))]; r.IntN(6) {
			case 0:
				g.Upload(ticket)
			case 1:
				g.Run(ticket, r.IntN(share), r.IntN(2) == 0)
			case 2:
				g.Leave(ticket)
			case 3:
				g.Tick()
			default:
				g.Ask(ticket, r.IntN(share))
			}
			admitAll(g)
		}
		for range len(tickets) * stallTicks << maxDoublings {
			g.Tick()
			admitAll(g)
		}
		require.False(t, g.Active(), "seed %d", seed)
		require.Zero(t, g.held, "seed %d", seed)
		require.Zero(t, g.slow, "seed %d", seed)
	}
}

func TestAServerThatEndsRequestsSeldomHoldsFewShares(t *testing.T) {
	g := &Gate[int]{Share: share}
	running := ask(g, 400, quarter)[:4:4]
	for _, ticket := range running {
		g.Run(ticket, quarter, false)
	}
	for tick := 1; tick < 60*stallTicks; tick++ {
		g.Tick()
		if tick%(3*stallTicks) == 0 {
			g.Leave(running[0])
			running = running[1:]
		}
		for ticket := g.Admit(); ticket != nil; ticket = g.Admit() {
			g.Run(ticket, quarter, false)
			running = append(running, ticket)
		}
		require.LessOrEqual(t, len(running), 16, "after %d ticks", tick)
	}
}

func TestOnlyManyWaitingRequestsCongestATightMachine(t *testing.T) {
	assert.True(t, Figures{Waiting: 500}.Congested(17<<20))
	assert.False(t, Figures{Waiting: 500}.Congested(256<<20))
	assert.False(t, Figures{Waiting: 100}.Congested(8<<20))
}

func TestAbandonedRequestsProceedAndCongestUntilTheyEnd(t *testing.T) {
	g := &Gate[int]{Share: share}
	tickets := ask(g, 20, quarter)
	for _, ticket := range tickets[5:] {
		g.Abandon(ticket)
		assert.False(t, ticket.Waits())
		g.Run(ticket, quarter, false)
	}
	assert.True(t, tickets[4].Waits())
	for range stallTicks {
		g.Tick()
	}
	assert.True(t, g.Figures().Congested(8<<20))
	for _, ticket := range tickets {
		g.Leave(ticket)
	}
	assert.Equal(t, Figures{Delays: 16}, g.Figures())
}

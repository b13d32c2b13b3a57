package node

import (
	"slices"
	"strconv"
	"strings"

	"duva/cache"
	"duva/config"
	"duva/resp"
)

// hitCurve estimates this node's hit rate under other memory limits, from the shard actors' latest reports. It returns
// nil if there have been too few reads. It is safe for concurrent use.
func (n *Node) hitCurve() []cache.CurvePoint {
	var samples []*cache.ReadSample
	for _, a := range n.shards {
		a.reporter.mu.Lock()
		if r := &a.reporter.last; !r.isZero() {
			samples = append(samples, r.reads)
		}
		a.reporter.mu.Unlock()
	}
	limit, other := n.Config().MaxMemory, n.memory.ofClients()
	if limit != 0 {
		used, _ := n.memory.balance(limit)
		other = max(0, used-n.memory.ofOwners())
	}
	curve := cache.HitCurve(samples, limit, other)
	if limit == 0 || n.protection() != config.ProtectsAll {
		return curve
	}
	minLimit := min(limit, other+n.memory.ofOwners()) // below this limit, every write would fail
	return slices.DeleteFunc(curve, func(p cache.CurvePoint) bool { return p.Bytes < minLimit })
}

// memoryCurve implements MEMORY CURVE. Like INFO, it does not wait for a busy shard actor.
func memoryCurve(a *nodeActor, c *Client, _ *cache.Call) {
	reply := c.later()
	a.node.requestReports(func() {
		reply(func(r *resp.Reply) {
			curve := a.node.hitCurve()
			r.Array(len(curve))
			for _, p := range curve {
				r.Array(2)
				r.Int(p.Bytes)
				r.Double(p.HitRate)
			}
		})
	})
}

// writeHitCurve writes the MEMORY CURVE metrics. They are labeled by factor rather than size, because the size changes
// constantly on a server without a limit.
func (n *Node) writeHitCurve(b *strings.Builder) {
	curve := n.hitCurve()
	label := func(p cache.CurvePoint) string { return "factor=" + quoted(strconv.FormatFloat(p.Factor, 'f', -1, 64)) }
	rates := metric{name: "memory_curve_hit_ratio", kind: gauge, help: "Estimated hit rate with another maxmemory"}
	rates.head(b, "duva_")
	for _, p := range curve {
		rates.sample(b, "duva_", label(p), p.HitRate)
	}
	sizes := metric{name: "memory_curve_bytes", kind: gauge, help: "The maxmemory for which that estimate holds"}
	sizes.head(b, "duva_")
	for _, p := range curve {
		sizes.sample(b, "duva_", label(p), float64(p.Bytes))
	}
}

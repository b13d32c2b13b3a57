package search

import "duva/resp"

// Reply appends the command's reply, in the format that Redis 8 uses for r's protocol version.
func (s *Search) Reply(r *resp.Reply) {
	s.loadPostponed()
	total, hits, err := s.page()
	switch {
	case err != "":
		r.Error(string(err))
	case s.q.info:
		s.q.def.replyInfo(r, &s.result)
	case r.Proto == 3:
		s.q.replyMap(r, total, hits)
	default:
		s.q.replyArray(r, total, hits)
	}
}

func (q *request) replyArray(r *resp.Reply, total int, hits []hit) {
	r.Array(1 + len(hits)*q.partsOfHit())
	r.Int(int64(total))
	for i := range hits {
		r.Bulk(hits[i].key)
		if q.withScores {
			r.Double(hits[i].score)
		}
		if !q.noContent {
			hits[i].replyContent(r)
		}
	}
}

func (q *request) replyMap(r *resp.Reply, total int, hits []hit) {
	replyResults(r, total, len(hits), q.partsOfHit(), func(i int) {
		r.Simple("id")
		r.Bulk(hits[i].key)
		if q.withScores {
			r.Simple("score")
			r.Double(hits[i].score)
		}
		if !q.noContent {
			r.Simple("extra_attributes")
			hits[i].replyContent(r)
		}
	})
}

// replyResults appends a RESP3 reply with count results. write(i) appends the name-value pairs of result i, and the
// pairs argument says how many each result has.
func replyResults(r *resp.Reply, total, count, pairs int, write func(i int)) {
	r.Map(5)
	r.Simple("attributes")
	r.Array(0)
	r.Simple("format")
	r.Simple("STRING")
	r.Simple("results")
	r.Array(count)
	for i := range count {
		r.Map(pairs + 1)
		write(i)
		r.Simple("values")
		r.Array(0)
	}
	r.Simple("total_results")
	r.Int(int64(total))
	r.Simple("warning")
	r.Array(0)
}

// partsOfHit returns the number of reply elements per hit: the key, and optionally the score and the content.
func (q *request) partsOfHit() int {
	n := 1
	if q.withScores {
		n++
	}
	if !q.noContent {
		n++
	}
	return n
}

func (h *hit) replyContent(r *resp.Reply) {
	r.Map(h.values)
	for rest := h.content; len(rest) > 0; {
		name, tail := cutBytes(rest)
		value, present, tail := cutField(tail)
		r.Bulk(name)
		if present {
			r.Bulk(value)
		} else {
			r.Null()
		}
		rest = tail
	}
}

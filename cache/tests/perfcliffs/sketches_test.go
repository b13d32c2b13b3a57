package perfcliffs

func init() {
	shapes = append(shapes,
		shape{"cuckoo", &cuckooRows, 2, 10_000, 0, each("CF.INSERT K CAPACITY 1000000 ITEMS E")},
		shape{"count-min", &countMinRows, 2, 10_000, 0, reserved("CMS.INITBYDIM K 50000 5", "CMS.INCRBY K E 1")},
		shape{"top-k", &topKRows, 2, 10_000, 0, reserved("TOPK.RESERVE K 10 20000 5 0.9", "TOPK.ADD K E")},
		shape{"t-digest", &tDigestRows, 2, 10_000, 0, reserved("TDIGEST.CREATE K", "TDIGEST.ADD K N")},
	)
	excuses["it creates or empties a sketch"] = "cf.reserve cms.initbydim cms.initbyprob topk.reserve " +
		"tdigest.create tdigest.reset"
	excuses["it processes a whole sketch"] = "cf.compact cf.scandump cf.loadchunk cms.merge tdigest.merge"
}

// reserved is like each, but first runs a row that creates the key.
func reserved(create, row string) func(*server, string) {
	return func(s *server, key string) {
		s.run(s.calls(create, key, 0))
		each(row)(s, key)
	}
}

var cuckooRows = rows{
	direct: []string{
		"CF.EXISTS K E", "CF.MEXISTS K E N", "CF.COUNT K E", "CF.INFO K", "CF.DEBUG K", "CF.ADD K N; CF.DEL K N",
		"CF.ADDNX K N", "CF.INSERT K ITEMS N N; CF.DEL K N; CF.DEL K N", "CF.INSERTNX K ITEMS E N",
	},
}

var countMinRows = rows{direct: []string{"CMS.QUERY K E N", "CMS.INFO K", "CMS.INCRBY K E 1 N 5"}}

var topKRows = rows{
	direct: []string{
		"TOPK.QUERY K E", "TOPK.COUNT K E", "TOPK.LIST K", "TOPK.INFO K", "TOPK.ADD K E", "TOPK.INCRBY K N 1000",
	},
}

var tDigestRows = rows{
	direct: []string{
		"TDIGEST.MIN K", "TDIGEST.MAX K", "TDIGEST.INFO K", "TDIGEST.QUANTILE K 0.5", "TDIGEST.CDF K N",
		"TDIGEST.RANK K N", "TDIGEST.REVRANK K N", "TDIGEST.BYRANK K N", "TDIGEST.BYREVRANK K N",
		"TDIGEST.TRIMMED_MEAN K 0.1 0.9", "TDIGEST.ADD K N",
	},
}

package perfcliffs

func init() {
	shapes = append(shapes, shape{"series", &seriesRows, 4, 30_000, 0, each("TS.ADD K N X DUPLICATE_POLICY LAST")})
	excuses["it reads all series that have some labels"] = "ts.mget ts.mrange ts.mrevrange ts.queryindex"
}

var seriesRows = rows{
	direct: []string{
		"TS.GET K", "TS.INFO K", "TS.ALTER K RETENTION 0", "TS.RANGE K N + COUNT 5", "TS.REVRANGE K - N COUNT 5",
		"TS.ADD K 99999 Y", "TS.MADD K 99999 Y", "TS.INCRBY K 1 TIMESTAMP 99999; TS.DECRBY K 1 TIMESTAMP 99999",
		"TS.DEL K 99999 +; TS.ADD K 99999 1",
		"TS.CREATE hourly; TS.CREATERULE K hourly AGGREGATION avg 3600000; TS.DELETERULE K hourly; DEL hourly",
	},
	scans: []string{"TS.ADD K N Y", "TS.RANGE K - + AGGREGATION avg 360", "TS.REVRANGE K - + FILTER_BY_VALUE 1 1.05"},
}

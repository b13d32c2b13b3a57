package perfcliffs

func init() {
	shapes = append(shapes,
		shape{"array-of-numbers", &arrayRows, 2, 30_000, 0, each("ARINSERT K N")},
		shape{"array-of-jobs", &arrayRows, 2, 5000, 300, each("ARINSERT K T")},
	)
}

var arrayRows = rows{
	direct: []string{
		"ARGET K 5", "ARMGET K 1 5", "ARLEN K", "ARCOUNT K", "ARNEXT K", "ARINFO K FULL", "ARGETRANGE K 2 7",
		"ARSCAN K 0 999999 LIMIT 5", "ARLASTITEMS K 5", "AROP K 2 7 SUM", "ARGREP K 2 7 MATCH x", "ARSET K 5 N",
		"ARDEL K 5; ARMSET K 5 T", "ARDELRANGE K 2 4; ARSET K 2 N N N", "ARSEEK K 3; ARINSERT K N",
		"ARSEEK K 0; ARRING K 999999 N",
	},
}

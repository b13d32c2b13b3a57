package perfcliffs

var vectorSetRows = rows{
	direct: []string{
		"VCARD K", "VDIM K", "VINFO K", "VISMEMBER K E", "VEMB K E", "VGETATTR K E", "VSETATTR K E N", "VRANDMEMBER K",
		"VRANDMEMBER K 5", "VRANGE K [E + 5", "VADD K VALUES 3 X Y 1 E", "VREM K E; VADD K VALUES 3 X Y 1 E",
	},
	scans: []string{"VSIM K VALUES 3 X Y 1", "VSIM K ELE E FILTER .missing", "VLINKS K E"},
}

func init() {
	shapes = append(shapes, shape{"vectorset", &vectorSetRows, 2, 5000, 0, each("VADD K VALUES 3 X Y 1 E SETATTR N")})
}

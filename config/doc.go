// Package config has the settings of a node. One table defines them all. Flags, settings file, environment, CONFIG GET
// and SET, the usage text and the list in the manual use this table.
//
// There are only a few types. A Setting is a row of the table Settings. A Config has the values of all settings at one
// moment. A Fault is a reason why the node cannot start. A program uses them like this:
//
//	cfg, err := config.LoadFrom(os.Args[1:], os.Environ(), config.Files{Read: os.ReadFile, Glob: filepath.Glob})
//	switch {
//	case errors.Is(err, config.ErrHelp):
//		fmt.Print(config.Usage())
//		return
//	case err != nil: // config.Faults, with all errors
//		fmt.Fprintln(os.Stderr, err)
//		os.Exit(2)
//	}
//
//	for _, p := range cfg.Get(glob, "max*", "save") { ... } // CONFIG GET
//	next, err := cfg.Set("maxclients", "100", "timeout", "0") // CONFIG SET
//
// Sources of a value, the strongest first:
//
//	flag         --client-write-timeout 30s
//	environment  DUVA_CLIENT_WRITE_TIMEOUT=30s
//	file         client-write-timeout 30s
//	default      60s
//
// A new setting needs a field in Config and a row in Settings, and no other change here. The row says whether the
// nodes of a cluster must agree on the value.
//
// The package does not read files, the environment or the clock, and does not apply the settings. Rewrite, the core of
// CONFIG REWRITE, converts the text of a settings file; the caller reads and writes the file.
//
// # Design
//
// Names, units, file syntax and error texts are Redis's where Redis has the setting, because operators and their tools
// know them. An unknown name prevents startup, unless redis-server has it, so that a redis.conf works unchanged. All
// faults are reported at once.
//
// The table also has settings of features that do not exist. Their field Later says why other values than the default are
// skipped. The settings that only Redis has are in lists of their own: see foreignSetting.
//
// The values are plain typed fields, because hot code reads them. The table accesses them through a function in each row
// and a little reflection, only while settings change. Struct tags could hold the same facts, but only as long strings
// that the compiler does not check. The standard flag package supports neither several values for a flag nor more than
// one fault.
package config

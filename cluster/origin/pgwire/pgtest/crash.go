package pgtest

// Crash ends the server without a checkpoint or a word to its clients, and starts it again on the same port.
func (s *Server) Crash() {
	s.run("pg_ctl", "-D", s.Dir+"/data", "-l", s.Dir+"/log", "-o", "-p "+s.Port, "-m", "immediate", "-w", "restart")
}

package pgtest

// Crash stops the server without a checkpoint or a clean disconnect, and restarts it on the same port.
func (s *Server) Crash() {
	s.run("pg_ctl", "-D", s.Dir+"/data", "-l", s.Dir+"/log", "-o", "-p "+s.Port, "-m", "immediate", "-w", "restart")
}

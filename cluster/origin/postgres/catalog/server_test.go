package catalog

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func suitable() *Server {
	return &Server{
		Version: 14_00_00, Level: "logical", Application: "duva", Published: true, Complete: true,
		Retained: new(int64(maxRetained)),
	}
}

func TestAStreamEndsBeforeItHarmsTheServer(t *testing.T) {
	assert.NoError(t, suitable().CheckSlot())
	for want, change := range map[string]func(*Server){
		"more than 1 GB":         func(s *Server) { *s.Retained++ },
		"does not have the slot": func(s *Server) { s.Retained = nil },
		"14 or later":            func(s *Server) { s.Version-- },
		"wal_level = logical":    func(s *Server) { s.Level = "replica" },
	} {
		s := suitable()
		change(s)
		assert.ErrorContains(t, s.CheckSlot(), want)
	}
}

func TestNamesOfSynchronousStandbysMustNotMatch(t *testing.T) {
	for names, matches := range map[string]bool{
		"*": true, `"*"`: true, "ANY 2(a,*)": true, "a, DUVA": true, `FIRST 1 ("Duva")`: true,
		"": false, "duva2": false, `"a, duva"`: false, `ANY 1 (a, "b""duva")`: false,
	} {
		s := suitable()
		s.Synchronous = names
		assert.Equal(t, matches, s.Check() != nil, names)
	}
}

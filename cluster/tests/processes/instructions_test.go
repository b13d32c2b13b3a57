//go:build processes

package processes

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/cache/script"
	"duva/cluster/tests/porttest"
	"duva/cluster/tests/releasetest"
	"duva/cluster/tests/testnode"
	"duva/resp/proctest"
)

var instructionsBeside = flag.String("instructions.beside", releasetest.Last, "the commit to compare with")

var instructionsWith = flag.String("instructions.with", strings.Join(testnode.RecommendedFlags(), " "),
	"the settings to compare with the defaults")

const (
	instructionRequests = 64_000
	mostInstructions    = 1.02 // relative to the other release
	mostForScripts      = 1.04 // likewise, for EVALSHA
	mostWithSettings    = 1.25 // relative to the defaults

	shortValue = "vvvvvvvvvvvvvvvvvvvvvvvv" // is not compressed, so no training adds to the counts

	limiterScript = "local n = redis.call('INCR', KEYS[1]) redis.call('PEXPIRE', KEYS[1], ARGV[1]) return n"
)

// BenchmarkInstructions counts the instructions of a standalone server for one command in a pipeline of 16, beside
// those of the last release. Times are too noisy to show a single percent. It needs Valgrind, and leaves out the
// kernel, the garbage collector and periodicWork. It also counts what the recommended settings add to commands that
// compress nothing. -instructions.with chooses other settings, such as only maxmemory.
//
//	go test -tags processes ./cluster/tests/processes -run - -benchtime 1x -bench Instructions
func BenchmarkInstructions(b *testing.B) {
	programs := []string{porttest.Program(b), releasetest.Program(b, *instructionsBeside)}
	setUp := []float64{meanInstructions(b, programs[0], nil), meanInstructions(b, programs[1], nil)}
	settings := strings.Fields(*instructionsWith)
	setUpWith := countInstructions(b, programs[0], nil, settings...)
	for _, command := range [][]string{
		{"GET", "key:#"},
		{"SET", "key:#", shortValue},
		{"XADD", "events:%", "MAXLEN", "~", "100", "*", "kind", "click", "data", strings.Repeat("v", 64)},
		{"PFADD", "visitors:%", "user:#"},
		{"EVALSHA", script.Digest([]byte(limiterScript)), "1", "rate:#", "600000"},
	} {
		b.Run(command[0], func(b *testing.B) {
			ours := (meanInstructions(b, programs[0], command) - setUp[0]) / instructionRequests
			theirs := (meanInstructions(b, programs[1], command) - setUp[1]) / instructionRequests
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(ours, "instructions")
			b.ReportMetric(ours/theirs, "of-the-release")
			most := mostInstructions
			if command[0] == "EVALSHA" {
				most = mostForScripts
			}
			if ours > theirs*most {
				b.Errorf("%.0f instructions, where release %s takes %.0f", ours, *instructionsBeside, theirs)
			}
			with := (countInstructions(b, programs[0], command, settings...) - setUpWith) / instructionRequests
			b.ReportMetric(with/ours, "with-settings")
			if with > ours*mostWithSettings {
				b.Errorf("%.0f instructions with %s, where the defaults take %.0f", with, *instructionsWith, ours)
			}
		})
	}
}

// meanInstructions is countInstructions for several processes. Those of one program differ by up to 2 percent, which
// is the whole margin of mostInstructions.
func meanInstructions(b *testing.B, program string, command []string) (mean float64) {
	const processes = 5
	for range processes {
		mean += countInstructions(b, program, command) / processes
	}
	return mean
}

// periodicWork matches the functions that sample the keys. Their work goes by the clock, so under Valgrind it would
// count some 40 times too much.
var periodicWork = regexp.MustCompile(`prefixSampler|sampleRead|/(prefix|hitcurve)\.|CmpFunc|cmpbody|Compare|` +
	`SampleReads|rateGroup|rateRun|ratedSize|drawSamples|drawRuns|findEvictable|tournament|highest|` +
	`samplePage|randomPage|hasVictims|candidates|survey`)

// countInstructions runs a server from its start to its end. In the command, which may be nil, # stands for a number,
// and % for one of a few. The cost of a single key would depend on whether MEMORY CURVE happens to sample it.
func countInstructions(b *testing.B, program string, command []string, settings ...string) (sum float64) {
	const keys, few, pipeline = 10_000, 200, 16
	port, dir := porttest.Free(b, 1)[0], b.TempDir()
	counts := filepath.Join(dir, "counts")
	cmd := exec.Command("valgrind", "--tool=cachegrind", "--cache-sim=no", "--cachegrind-out-file="+counts,
		program, "--port", strconv.Itoa(port), "--bind", "127.0.0.1", "--dir", dir, "--save", "")
	cmd.Args = append(cmd.Args, settings...)
	cmd.Env = append(os.Environ(), "GOMAXPROCS=1", "GOGC=off", "GODEBUG=asyncpreemptoff=1")
	server := proctest.StartServer(b, cmd)
	p := newPiper(b, porttest.Address(port))
	repeat := func(n int, words ...string) {
		for first := 0; first < n && words != nil; first += pipeline {
			commands := make([][]string, pipeline)
			for i := range commands {
				for _, word := range words {
					word = strings.Replace(word, "%", strconv.Itoa((first+i)%few), 1)
					commands[i] = append(commands[i], strings.Replace(word, "#", strconv.Itoa((first+i)%keys), 1))
				}
			}
			require.NotRegexp(b, "^-", p.run(commands)[0])
		}
	}
	repeat(1, "SCRIPT", "LOAD", limiterScript)
	repeat(keys, "SET", "key:#", shortValue)
	repeat(instructionRequests, command...)
	require.NoError(b, server.Stop(syscall.SIGTERM))
	text, err := os.ReadFile(counts)
	require.NoError(b, err)
	periodic := false
	for line := range strings.Lines(string(text)) {
		var sourceLine, instructions int64
		if name, ok := strings.CutPrefix(line, "fn="); ok {
			periodic = periodicWork.MatchString(name)
		} else if _, err := fmt.Sscan(line, &sourceLine, &instructions); err == nil && !periodic {
			sum += float64(instructions)
		}
	}
	require.Positive(b, sum)
	return sum
}

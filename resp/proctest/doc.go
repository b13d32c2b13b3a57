// Package proctest is the harness for tests that run servers as processes: Duva, Redis or any other.
//
//	port := porttest.Free(t, 1)[0]
//	cmd := exec.Command(porttest.Program(t), "--port", strconv.Itoa(port), "--dir", t.TempDir())
//	server := proctest.StartServer(t, cmd)
//	c := proctest.Connect(t, "tcp", porttest.Address(port))
//	proctest.Await(t, func() error {
//		_, err := c.Do("SET", "k", "v")
//		return err
//	})
//	require.NoError(t, server.Stop(syscall.SIGTERM))
//
// # Retries
//
// A machine that stalls can make a test time out before it has tested anything. This is the only case in which CI
// retries such a test. CI sets TEST_RETRY_FILE to a file name. If AwaitSetUp times out, it adds the test to this file
// and skips it. CI then runs the test again without the variable, so a second timeout fails.
//
// # Design
//
// The first timeout is reported as a skip, so that CI never has to ignore a failure of go test. A wrong result before
// the timeout, in a cleanup or in another test still fails the run. We rejected parsing the output of go test, because
// it does not show whether a timeout was a test's only failure.
package proctest

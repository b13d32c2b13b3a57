//go:build !linux

package actor

import "runtime"

type yielder struct{}

func newYielder() *yielder { return &yielder{} }

func (*yielder) yield() { runtime.Gosched() }

func (*yielder) close() {}

func releaseCore() {}

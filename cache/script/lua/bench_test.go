package lua

import "testing"

// benchmarks are programs that do typical work.
var benchmarks = []struct{ name, program string }{
	{"Loop", `local n = 0 for i = 1, 3000000 do n = n + i % 7 end return n`},
	{"Calls", `local function fib(n) if n < 2 then return n end return fib(n - 1) + fib(n - 2) end return fib(27)`},
	{"Tables", `local t = {} for i = 1, 300000 do t[i] = i end local n = 0 for i, v in ipairs(t) do n = n + v end return n`},
	{"Fields", `local t = {a = 1, b = 2} for i = 1, 1000000 do t.a = t.b + i t.b = t.a - i end return t.a`},
	{"Strings", `local t = {} for i = 1, 100000 do t[#t + 1] = 'key:' .. i end return #table.concat(t, ',')`},
	{"Patterns", `local n = 0 for w in (('word another '):rep(20000)):gmatch('%a+') do n = n + #w end return n`},
	{"Small", `return 1`},
}

func BenchmarkPrograms(b *testing.B) {
	for _, p := range benchmarks {
		b.Run(p.name, func(b *testing.B) {
			s := New()
			script, err := Compile("@user_script", p.program)
			if err != nil {
				b.Fatal(err)
			}
			b.ReportAllocs()
			for b.Loop() {
				if _, err := s.Run(script, 0, Limits{Steps: 1e9, Bytes: 1 << 30}, nil); err != nil {
					b.Fatal(err)
				}
				s.Release()
			}
		})
	}
}

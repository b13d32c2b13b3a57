return ...
--> true,1,"two",3

local s = '' for k, v in pairs({a = 1, b = 2, c = 3, d = 4, e = 5}) do s = s .. k .. v end return s
--> true,"a1c3b2e5d4"

local t = {} for _, w in ipairs{'one','two','three','four','five','six','seven','eight','nine','ten'} do t[w] = #w end return t
--> true,{"four",4 "seven",5 "eight",5 "nine",4 "six",3 "two",3 "three",5 "ten",3 "five",4 "one",3}

local t = {} for i = 1, 40 do t[i * 3] = i end for i = 1, 20 do t['k' .. i] = i end return t, #t
--> true,{27,9 75,25 3,1 54,18 6,2 108,36 39,13 12,4 "k20",20 63,21 78,26 24,8 "k19",19 "k18",18 "k9",9 48,16 111,37 "k17",17 "k3",3 96,32 "k16",16 33,11 81,27 "k15",15 57,19 66,22 21,7 "k5",5 114,38 "k14",14 42,14 99,33 "k1",1 "k12",12 84,28 "k11",11 "k10",10 69,23 117,39 51,17 15,5 18,6 "k7",7 102,34 30,10 36,12 87,29 "k8",8 60,20 72,24 "k4",4 "k2",2 120,40 "k13",13 45,15 105,35 "k6",6 93,31 90,30 9,3},0

return {1, 2, 3, nil, 5}, #{1, 2, 3, nil, 5}, #{1, nil, 3}, #{nil, nil, 3}, #{n = 1}
--> true,{1,1 2,2 3,3 5,5},5,3,3,0

return {1, 2, x = 3, [10] = 4, [0.5] = 5, [true] = 6, [-1] = 7, [1e300] = 8}
--> true,{1,1 2,2 0.5,5 "x",3 10,4 1e+300,8 -1,7 true,6}

return tostring(1e15), tostring(1e14), tostring(2^53), tostring(-0), tostring(1/3), tostring(1e100), 0.1 .. '', 1e15 .. '', 123456789012345 .. ''
--> true,"1e+15","1e+14","9.007199254741e+15","-0","0.33333333333333","1e+100","0.1","1e+15","1.2345678901234e+14"

return tostring(1/0), tostring(-1/0), tostring(0/0), math.huge == 1/0, 0/0 ~= 0/0
--> true,"inf","-inf","-nan",true,true

return 0 == -0, tostring(0), tostring(-0), 1/-0, 1/0
--> true,true,"0","0",inf,inf

return -7 % 3, 7 % -3, -7 % -3, 5.5 % 2, 7 % 1e300, 1 % (1/0), -1 % (1/0)
--> true,2,-2,-1,1.5,7,-nan,-nan

return 2^0.5, 2^-1, (-8)^(1/3), 10^2, 10^20, 1.1^100, 2^1000, 0^0
--> true,1.4142135623731,0.5,-nan,100,1e+20,13780.6123398224,1.07150860718627e+301,1

return '10' + 5, '0x10' + 0, ' 12 ' * 2, '1e2' / 4, 10 .. 20
--> true,15,16,24,25,"1020"

return 'abc' < 'abd', 'Z' < 'a', '' < 'a', 'a\0b' < 'a\0c', 1 < 2, 1 <= 1, 'a' >= 'a'
--> true,true,true,true,true,true,true,true

return 1 < '2'
--> false,"user_script:1: attempt to compare number with string"

return {} < {}
--> false,"user_script:1: attempt to compare two table values"

return nil .. 'x'
--> false,"user_script:1: attempt to concatenate a nil value"

local x return x .. 'x'
--> false,"user_script:1: attempt to concatenate local 'x' (a nil value)"

local t = {} return 'a' .. t.name
--> false,"user_script:1: attempt to concatenate field 'name' (a nil value)"

return 'a' .. foo
--> false,"user_script:1: Script attempted to access nonexistent global variable 'foo'"

local t = {} return t.x.y
--> false,"user_script:1: attempt to index field 'x' (a nil value)"

local t = {} return t.x.y.z
--> false,"user_script:1: attempt to index field 'x' (a nil value)"

local t = {} t.x.y = 1
--> false,"user_script:1: attempt to index field 'x' (a nil value)"

local t = {} t.x()
--> false,"user_script:1: attempt to call field 'x' (a nil value)"

local t = {} t:x()
--> false,"user_script:1: attempt to call method 'x' (a nil value)"

local t = {} t.x:y()
--> false,"user_script:1: attempt to index field 'x' (a nil value)"

local f = 5 f()
--> false,"user_script:1: attempt to call local 'f' (a number value)"

return ('x')()
--> false,"user_script:1: attempt to call a string value"

return math.foo()
--> false,"user_script:1: attempt to call field 'foo' (a nil value)"

string.foo('x')
--> false,"user_script:1: attempt to call field 'foo' (a nil value)"

return #5
--> false,"user_script:1: attempt to get length of a number value"

return -{}
--> false,"user_script:1: attempt to perform arithmetic on a table value"

local a = 'x' return a + 1
--> false,"user_script:1: attempt to perform arithmetic on local 'a' (a string value)"

local a = {} return a + 1
--> false,"user_script:1: attempt to perform arithmetic on local 'a' (a table value)"

local a = {} return 1 + a
--> false,"user_script:1: attempt to perform arithmetic on local 'a' (a table value)"

local t = {} return 2 * t.x
--> false,"user_script:1: attempt to perform arithmetic on field 'x' (a nil value)"

return 2 * ('x' .. 'y')
--> false,"user_script:1: attempt to perform arithmetic on a string value"

local t = {} t[nil] = 1
--> false,"user_script:1: table index is nil"

local t = {} t[0/0] = 1
--> false,"user_script:1: table index is NaN"

return ({})[nil]
--> true,nil

x = 1
--> false,"user_script:1: Attempt to modify a readonly table"

return x
--> false,"user_script:1: Script attempted to access nonexistent global variable 'x'"

string.x = 1
--> false,"user_script:1: Attempt to modify a readonly table"

_G.x = 1
--> false,"user_script:1: Attempt to modify a readonly table"

rawset(_G, 'x', 1)
--> false,"Attempt to modify a readonly table"

setmetatable(_G, nil)
--> false,"Attempt to modify a readonly table"

error('boo')
--> false,"user_script:1: boo"

error('boo', 0)
--> false,"boo"

error('boo', 2)
--> false,"boo"

error()
--> false,nil

error({err = 'ERR x'})
--> false,"ERR x"

error({1, 2})
--> false,{1,1 2,2},nil

error(5)
--> false,"user_script:1: 5"

error(true)
--> false,true

local function f() error('deep', 2) end f()
--> false,"user_script:1: deep"

local function f() error('deep', 2) end
local function g()
  f()
end
g()
--> false,"user_script:3: deep"

local function f() error('tail', 2) end local function g() return f() end g()
--> false,"tail"

local function f() error('tail', 3) end local function g() return f() end g()
--> false,"user_script:1: tail"

assert(false)
--> false,"user_script:1: assertion failed!"

assert(nil, 'message')
--> false,"user_script:1: message"

assert(false, {1})
--> false,"user_script:1: bad argument #2 to 'assert' (string expected, got table)"

return assert(1, 2, 3)
--> true,1,2,3

assert()
--> false,"user_script:1: bad argument #1 to 'assert' (value expected)"

return pcall(error, 'x')
--> true,false,"x"

return pcall(error)
--> true,false,nil

return pcall(pcall, error, 'x')
--> true,true,false,"x"

return pcall(5)
--> true,false,"attempt to call a number value"

return xpcall(function() error('x') end, function(e) return e .. '!' end)
--> true,false,"user_script:1: x!"

return xpcall(function() return 1, 2 end, 5)
--> true,true,1,2

return xpcall(function() local x; x() end, function(e) error('again') end)
--> true,false,"error in error handling"

return select(2, 'a', 'b', 'c'), select(-1, 'a', 'b', 'c'), select('#'), select('#', nil, nil)
--> true,"b","c",0,2

return select(0, 'a')
--> false,"user_script:1: bad argument #1 to 'select' (index out of range)"

return select(-5, 'a')
--> false,"user_script:1: bad argument #1 to 'select' (index out of range)"

return unpack({1, 2, 3}), (unpack({1, 2, 3}))
--> true,1,1

return unpack({1, 2, 3}, 2), unpack({1, 2, 3}, 2, 5)
--> true,2,2,3,nil,nil

return unpack({}, 1, 1e7)
--> false,"user_script:1: too many results to unpack"

return tonumber('10'), tonumber('0x1F'), tonumber(' 5 '), tonumber('5x'), tonumber(''), tonumber('1e5'), tonumber('inf'), tonumber('nan') ~= nil
--> true,10,31,5,nil,nil,100000,inf,true

return tonumber('ff', 16), tonumber('zz', 36), tonumber('8', 8), tonumber('-ff', 16), tonumber('0xff', 16), tonumber('101', 2), tonumber(10, 16)
--> true,255,1295,nil,1.84467440737096e+19,255,5,16

return tonumber('1', 99)
--> false,"user_script:1: bad argument #2 to 'tonumber' (base out of range)"

return tonumber()
--> false,"user_script:1: bad argument #1 to 'tonumber' (value expected)"

return tonumber({}), tonumber(nil), tonumber(true)
--> true,nil,nil,nil

return type(nil), type(1), type('x'), type({}), type(print_nothing == nil), type(type)
--> false,"user_script:1: Script attempted to access nonexistent global variable 'print_nothing'"

return type()
--> false,"user_script:1: bad argument #1 to 'type' (value expected)"

return rawequal('a', 'a'), rawequal({}, {}), rawget({5}, 1), rawset({}, 1, 2)
--> true,true,false,5,{1,2}

return rawget(5, 1)
--> false,"user_script:1: bad argument #1 to 'rawget' (table expected, got number)"

return next({}), next({5}), next({a = 1})
--> true,nil,1,"a",1

return next({}, 'x')
--> false,"invalid key to 'next'"

return next(5)
--> false,"user_script:1: bad argument #1 to 'next' (table expected, got number)"

return pairs(nil)
--> false,"user_script:1: bad argument #1 to 'pairs' (table expected, got nil)"

for k in 5 do end
--> false,"user_script:1: attempt to call a number value"

for k, v in pairs(5) do end
--> false,"user_script:1: bad argument #1 to 'pairs' (table expected, got number)"

for i = 'a', 2 do end
--> false,"user_script:1: 'for' initial value must be a number"

for i = 1, {} do end
--> false,"user_script:1: 'for' limit must be a number"

for i = 1, 2, 'x' do end
--> false,"user_script:1: 'for' step must be a number"

local t = {} for i = '1', '3' do t[i] = i end return t
--> true,{1,1 2,2 3,3}

local t = {} for i = 3, 1, -1 do t[#t + 1] = i end for i = 1, 0 do t[1] = 'no' end for i = 0.1, 0.5, 0.1 do t[#t + 1] = i end return t
--> true,{1,3 2,2 3,1 4,0.1 5,0.2 6,0.3 7,0.4 8,0.5}

local t = {} for i = 1, 3 do local j = i t[i] = function() j = j + 1 return j end end return t[1](), t[1](), t[2](), t[3]()
--> true,2,3,3,4

local fs = {} for i = 1, 3 do fs[i] = function() return i end end return fs[1](), fs[2](), fs[3]()
--> true,1,2,3

local a = 1 local function f() a = a + 1 return a end return a + f(), f() + a, a
--> true,4,6,3

local a, b = 1, 2 a, b = b, a return a, b
--> true,2,1

local t, i = {}, 1 i, t[i] = i + 1, 20 return i, t
--> true,2,{1,20}

local a = {} local function f() return 1, 2, 3 end a[1], a[2], a[3], a[4] = f() return a
--> true,{1,1 2,2 3,3}

local a, b, c = (function() return 1, 2, 3 end)() local d, e = ((function() return 1, 2 end)()) return a, b, c, d, e
--> true,1,2,3,1,nil

return {(function() return 1, 2, 3 end)()}, {(function() return 1, 2, 3 end)(), 10}, {((function() return 1, 2, 3 end)())}
--> true,{1,1 2,2 3,3},{1,1 2,10},{1,1}

local t = {...} return #t, select('#', ...), arg
--> true,3,3,nil

local function f(...) return arg end return f(1, nil, 3)
--> true,{1,1 3,3 "n",3}

local function f(...) return arg, ... end return f(1, 2)
--> true,nil,1,2

local function f(a, ...) return a, #arg, arg.n end return f(1, 2, 3)
--> true,1,2,2

return 1 and 2, nil and 1, false or 3, nil or false, false and nil, 1 or error('x'), not nil, not 0
--> true,2,nil,3,false,false,1,true,false

local x = 5 return x == 5 and 'five' or 'other', x ~= 5 and 'five' or 'other', (x > 3 and x < 10), not (x > 3)
--> true,"five","other",true,false

local x x = x or {} x.y = x.y or 5 return x
--> true,{"y",5}

local x = 3 x = x and x + 1 or 0 return x
--> true,4

local n = 0 while true do n = n + 1 if n > 5 then break end end repeat local m = n n = n - 1 until m < 3 return n
--> true,1

local i = 10 repeat local i = i - 1 until i < 10 return i
--> true,10

local s = 0 for i = 1, 10 do if i % 2 == 0 then s = s + i elseif i == 5 then s = s + 100 else s = s - 1 end end return s
--> true,126

do local a = 1 do local a = 2 end return a end
--> true,1

local mt = {__index = function(t, k) return k .. '!' end, __newindex = function(t, k, v) rawset(t, k, v * 2) end, __call = function(self, a, b) return a, b, 'called' end} local t = setmetatable({}, mt) t.x = 5 return t.x, t.y, t(1, 2)
--> true,10,"y!",1,2,"called"

local mt = {} mt.__add = function(a, b) return 'add' end mt.__concat = function(a, b) return 'concat' end mt.__eq = function() return true end mt.__lt = function() return true end mt.__le = function() return false end mt.__unm = function() return 'unm' end mt.__len = function() return 99 end local a, b = setmetatable({}, mt), setmetatable({}, mt) return a + 1, 1 + a, a .. 'x', 'x' .. a, 1 .. a, a == b, a < b, a <= b, a > b, -a, #a, a ~= b
--> true,"add","add","concat","concat","concat",true,true,false,true,"unm",0,false

local mt = {__lt = function(a, b) return a.v < b.v end} local a, b = setmetatable({v = 1}, mt), setmetatable({v = 2}, mt) return a < b, b < a, a <= b, b <= a
--> true,true,false,true,false

local base = {hello = function(self) return 'hi ' .. self.name end} base.__index = base local o = setmetatable({name = 'bob'}, base) return o:hello(), getmetatable(o) == base
--> true,"hi bob",true

return getmetatable(setmetatable({}, {__metatable = 'locked'})), pcall(setmetatable, setmetatable({}, {__metatable = 1}), {})
--> true,"locked",false,"cannot change a protected metatable"

local function fault(...) return (select(2, pcall(struct.unpack, ...))) end return fault('-', 'abc', 10), fault('-', 'abc', 2), fault('i99', 'abc', 10), fault('b', 'abc', 10)
--> true,"bad argument #2 to '?' (data string too short)","bad argument #1 to '?' (invalid format option '-')","integral size 99 is larger than limit of 32","bad argument #2 to '?' (data string too short)"

getmetatable('').__index = nil
--> false,"user_script:1: Attempt to modify a readonly table"

return tostring(setmetatable({}, {__tostring = function() return 'custom' end})), getmetatable('').__index == string
--> true,"custom",true

return setmetatable({}, 5)
--> false,"user_script:1: bad argument #2 to 'setmetatable' (nil or table expected)"

return setmetatable({})
--> false,"user_script:1: bad argument #2 to 'setmetatable' (nil or table expected)"

return ('abc'):upper(), ('%d'):format(5), #('abc'):rep(3), ('abc').len, ('x').y
--> true,"ABC","5",9,function,nil

return string.byte('abc'), string.byte('abc', 2), string.byte('abc', 1, -1), string.byte(''), string.byte('abc', 10)
--> true,97,98,97,nil

return string.char(72, 105), string.char(), pcall(string.char, 256), pcall(string.char, -1)
--> true,"Hi","",false,false,"bad argument #1 to '?' (invalid value)"

return ('hello'):sub(2, 3), ('hello'):sub(-3), ('hello'):sub(2), ('hello'):sub(-100, 2), ('hello'):sub(4, 2), ('hello'):sub(0), ('hello'):sub(2, 100)
--> true,"el","llo","ello","he","","hello","ello"

return ('x'):rep(0), ('x'):rep(-1), ('ab'):rep(3), ('abc'):reverse(), ('aBc'):lower(), ('aBc'):upper()
--> true,"","","ababab","cba","abc","ABC"

return ('hello world'):find('wor'), ('hello'):find('l'), ('hello'):find('xyz'), ('hello'):find(''), ('hello'):find('', 10), ('hello'):find('l', -2), ('a.b'):find('.', 1, true), ('a.b'):find('%.')
--> true,7,3,nil,1,6,4,2,2,2

return ('key = value'):match('^(%w+)%s*=%s*(%w+)$'), ('  trim  '):match('^%s*(.-)%s*$'), ('2024-01-02'):match('(%d+)-(%d+)-(%d+)')
--> true,"key","trim","2024","01","02"

return ('hello'):match('()ll()'), ('[[x]]'):match('%[%[(.*)%]%]'), ('f(a(b)c)d'):match('%b()'), ('THE (quick) fox'):find('%((%a+)%)')
--> true,3,"x","(a(b)c)",5,11,"quick"

return ('hello world'):gsub('o', '0'), ('hello'):gsub('', '-'), ('abc'):gsub('%w', '%0%0'), ('hello world'):gsub('(%w+) (%w+)', '%2 %1'), ('abc'):gsub('b', {b = 'X'}), ('abc'):gsub('%w', {a = 1, b = false}), ('abc'):gsub('.', function(c) if c == 'b' then return 'B' end end)
--> true,"hell0 w0rld","-h-e-l-l-o-","aabbcc","world hello","aXc","1bc","aBc",3

return ('abc'):gsub('b', '%'), ('abc'):gsub('b', '%%'), ('aaa'):gsub('a', 'b', 2), ('aaa'):gsub('^a', 'b')
--> true,"a\000c","a%c","bba","baa",1

return ('abc'):gsub('b', '%2')
--> false,"user_script:1: invalid capture index"

return ('abc'):gsub('b', function() return {} end)
--> false,"user_script:1: invalid replacement value (a table)"

return ('abc'):gsub('b')
--> false,"user_script:1: bad argument #2 to 'gsub' (string/function/table expected)"

return ('abc'):gsub('b', true)
--> false,"user_script:1: bad argument #2 to 'gsub' (string/function/table expected)"

return ('abc'):match('[')
--> false,"user_script:1: malformed pattern (missing ']')"

return ('abc'):match('%')
--> false,"user_script:1: malformed pattern (ends with '%')"

return ('abc'):match('(')
--> false,"user_script:1: unfinished capture"

return ('abc'):match(')')
--> false,"user_script:1: invalid pattern capture"

return ('abc'):match('(a')
--> false,"user_script:1: unfinished capture"

return ('abc'):match('%1')
--> false,"user_script:1: invalid capture index"

return ('abc'):match('%b')
--> false,"user_script:1: unbalanced pattern"

return ('abc'):match('%f')
--> false,"user_script:1: missing '[' after '%f' in pattern"

return ('THE (quick) fox'):gsub('%f[%a]%a+', string.lower), ('x1y2'):gsub('%d', '')
--> true,"the (quick) fox","xy",2

local t = {} for w in ('one two three'):gmatch('%a+') do t[#t + 1] = w end for k, v in ('a=1, b=2'):gmatch('(%w+)=(%w+)') do t[k] = v end return t
--> true,{1,"one" 2,"two" 3,"three" "a","1" "b","2"}

local t = {} for w in ('abc'):gmatch('') do t[#t + 1] = w end return t
--> true,{1,"" 2,"" 3,"" 4,""}

local out = {} for c = 0, 255 do local s = string.char(c) local m = '' for _, k in ipairs{'a','c','d','l','p','s','u','w','x','z'} do if s:find('%' .. k) then m = m .. k end if s:find('%' .. k:upper()) then m = m .. k:upper() end end out[#out + 1] = m end return table.concat(out, ' ')
--> true,"AcDLPSUWXz AcDLPSUWXZ AcDLPSUWXZ AcDLPSUWXZ AcDLPSUWXZ AcDLPSUWXZ AcDLPSUWXZ AcDLPSUWXZ AcDLPSUWXZ AcDLPsUWXZ AcDLPsUWXZ AcDLPsUWXZ AcDLPsUWXZ AcDLPsUWXZ AcDLPSUWXZ AcDLPSUWXZ AcDLPSUWXZ AcDLPSUWXZ AcDLPSUWXZ AcDLPSUWXZ AcDLPSUWXZ AcDLPSUWXZ AcDLPSUWXZ AcDLPSUWXZ AcDLPSUWXZ AcDLPSUWXZ AcDLPSUWXZ AcDLPSUWXZ AcDLPSUWXZ AcDLPSUWXZ AcDLPSUWXZ AcDLPSUWXZ ACDLPsUWXZ ACDLpSUWXZ ACDLpSUWXZ ACDLpSUWXZ ACDLpSUWXZ ACDLpSUWXZ ACDLpSUWXZ ACDLpSUWXZ ACDLpSUWXZ ACDLpSUWXZ ACDLpSUWXZ ACDLpSUWXZ ACDLpSUWXZ ACDLpSUWXZ ACDLpSUWXZ ACDLpSUWXZ ACdLPSUwxZ ACdLPSUwxZ ACdLPSUwxZ ACdLPSUwxZ ACdLPSUwxZ ACdLPSUwxZ ACdLPSUwxZ ACdLPSUwxZ ACdLPSUwxZ ACdLPSUwxZ ACDLpSUWXZ ACDLpSUWXZ ACDLpSUWXZ ACDLpSUWXZ ACDLpSUWXZ ACDLpSUWXZ ACDLpSUWXZ aCDLPSuwxZ aCDLPSuwxZ aCDLPSuwxZ aCDLPSuwxZ aCDLPSuwxZ aCDLPSuwxZ aCDLPSuwXZ aCDLPSuwXZ aCDLPSuwXZ aCDLPSuwXZ aCDLPSuwXZ aCDLPSuwXZ aCDLPSuwXZ aCDLPSuwXZ aCDLPSuwXZ aCDLPSuwXZ aCDLPSuwXZ aCDLPSuwXZ aCDLPSuwXZ aCDLPSuwXZ aCDLPSuwXZ aCDLPSuwXZ aCDLPSuwXZ aCDLPSuwXZ aCDLPSuwXZ aCDLPSuwXZ ACDLpSUWXZ ACDLpSUWXZ ACDLpSUWXZ ACDLpSUWXZ ACDLpSUWXZ ACDLpSUWXZ aCDlPSUwxZ aCDlPSUwxZ aCDlPSUwxZ aCDlPSUwxZ aCDlPSUwxZ aCDlPSUwxZ aCDlPSUwXZ aCDlPSUwXZ aCDlPSUwXZ aCDlPSUwXZ aCDlPSUwXZ aCDlPSUwXZ aCDlPSUwXZ aCDlPSUwXZ aCDlPSUwXZ aCDlPSUwXZ aCDlPSUwXZ aCDlPSUwXZ aCDlPSUwXZ aCDlPSUwXZ aCDlPSUwXZ aCDlPSUwXZ aCDlPSUwXZ aCDlPSUwXZ aCDlPSUwXZ aCDlPSUwXZ ACDLpSUWXZ ACDLpSUWXZ ACDLpSUWXZ ACDLpSUWXZ AcDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ ACDLPSUWXZ"

return ('a]b'):match('[]]'), ('a-b'):match('[a-]+'), ('a^b'):match('[b^]+'), ('abc'):match('[^a]+'), ('a%b'):match('[%%]'), ('x-y'):match('[%-x]+')
--> true,"]","a-","^b","bc","%","x-"

return string.format('%d %i %u %x %X %o %c', 42, -42, 42, 255, 255, 8, 65)
--> true,"42 -42 42 ff FF 10 A"

return string.format('%5d|%-5d|%05d|%+d|% d|%.3d|%5.3d|%x|%#x|%#o', 42, 42, 42, 42, 42, 5, 5, 0, 255, 8)
--> true,"   42|42   |00042|+42| 42|005|  005|0|0xff|010"

return string.format('%f %.2f %10.3f %-10.1f| %e %.0f %g %g %g %G', 1.5, 1.555, 3.14159, 2.5, 12345.678, 0.5, 1e20, 0.0001, 100000, 1e-10)
--> true,"1.500000 1.55      3.142 2.5       | 1.234568e+04 0 1e+20 0.0001 100000 1E-10"

return string.format('%g %g %g %#g %#.3g %+.1e', 1e15, 123456789, 0.1, 1.5, 2, 1e10)
--> true,"1e+15 1.23457e+08 0.1 1.50000 2.00 +1.0e+10"

return string.format('%s %s %10s|%-10s|%.2s', 'a', 5, 'right', 'left', 'cut')
--> true,"a 5      right|left      |cu"

return string.format('%q', 'a"b\\c\nd\0e\r'), string.format('%%'), string.format('%5c|', 65)
--> true,"\"a\\\"b\\\\c\\\\nd\\000e\\r\"","%","    A|"

return string.format('%d', 3.99), string.format('%d', -3.99), string.format('%x', -1), string.format('%d', 2^31), string.format('%d', '10')
--> true,"3","-3","ffffffffffffffff","2147483648","10"

return string.format('%f %f %5.1f %05.1f', 1/0, -1/0, 1/0, 1/0)
--> true,"inf -inf   inf   inf"

return string.format('%y', 1)
--> false,"user_script:1: invalid option '%y' to 'format'"

return string.format('%d')
--> false,"user_script:1: bad argument #2 to 'format' (no value)"

return string.format('%d', 'x')
--> false,"user_script:1: bad argument #2 to 'format' (number expected, got string)"

return string.format('%s')
--> false,"user_script:1: bad argument #2 to 'format' (no value)"

return string.format('%0000005d', 1)
--> false,"user_script:1: invalid format (repeated flags)"

return string.format('%123d', 1)
--> false,"user_script:1: invalid format (width or precision too long)"

return string.format('%', 1)
--> false,"user_script:1: invalid option '%' to 'format'"

return string.rep()
--> false,"user_script:1: bad argument #1 to 'rep' (string expected, got no value)"

return string.rep('x', {})
--> false,"user_script:1: bad argument #2 to 'rep' (number expected, got table)"

return ('x'):rep({})
--> false,"user_script:1: bad argument #1 to 'rep' (number expected, got table)"

return ('x').rep()
--> false,"user_script:1: bad argument #1 to 'rep' (string expected, got no value)"

return string.sub('x')
--> false,"user_script:1: bad argument #2 to 'sub' (number expected, got no value)"

return string.len(5), string.len({})
--> false,"user_script:1: bad argument #1 to 'len' (string expected, got table)"

return string.gfind
--> true,function

return string.gfind('x', 'y')
--> true,function

return table.concat({1, 2, 'x'}), table.concat({1, 2, 3}, ', '), table.concat({1, 2, 3}, ', ', 2), table.concat({1, 2, 3}, ', ', 2, 3), table.concat({}, 'x'), table.concat({1, 2}, 5)
--> true,"12x","1, 2, 3","2, 3","2, 3","","152"

return table.concat({1, {}, 3})
--> false,"user_script:1: invalid value (table) at index 2 in table for 'concat'"

return table.concat({1, 2}, ',', 1, 3)
--> false,"user_script:1: invalid value (nil) at index 3 in table for 'concat'"

return table.concat(5)
--> false,"user_script:1: bad argument #1 to 'concat' (table expected, got number)"

local t = {1, 2, 3} table.insert(t, 4) table.insert(t, 1, 0) table.insert(t, 10, 'far') return t, table.remove(t), table.remove(t, 1), table.remove(t, 50), t, table.getn(t), table.maxn(t)
--> true,{1,1 2,2 3,3 10,"far"},4,0,nil,{1,1 2,2 3,3 10,"far"},3,10

return table.remove({}), table.remove({5}), #{table.remove({})}
--> true,nil,5,0

table.insert({}, 1, 2, 3)
--> false,"user_script:1: wrong number of arguments to 'insert'"

table.insert({})
--> false,"user_script:1: wrong number of arguments to 'insert'"

table.insert(nil, 5)
--> false,"user_script:1: bad argument #1 to 'insert' (table expected, got nil)"

local t = {5, 3, 8, 1, 9, 2} table.sort(t) return t
--> true,{1,1 2,2 3,3 4,5 5,8 6,9}

local t = {'b', 'a', 'C'} table.sort(t) return t
--> true,{1,"C" 2,"a" 3,"b"}

local t = {5, 3, 8, 1, 9, 2} table.sort(t, function(a, b) return a > b end) return t
--> true,{1,9 2,8 3,5 4,3 5,2 6,1}

local t = {} for i = 1, 50 do t[i] = {k = i * 7 % 10, i = i} end table.sort(t, function(a, b) return a.k < b.k end) local s = '' for _, e in ipairs(t) do s = s .. e.k .. ':' .. e.i .. ' ' end return s
--> true,"0:50 0:10 0:40 0:30 0:20 1:33 1:3 1:23 1:13 1:43 2:26 2:36 2:6 2:46 2:16 3:19 3:49 3:39 3:29 3:9 4:2 4:22 4:42 4:12 4:32 5:35 5:45 5:25 5:5 5:15 6:38 6:28 6:18 6:8 6:48 7:11 7:41 7:31 7:1 7:21 8:4 8:44 8:14 8:24 8:34 9:37 9:7 9:47 9:17 9:27 "

table.sort({3, 1, 'x'})
--> false,"attempt to compare string with number"

table.sort({3, 2, 1, 4, 5, 6}, function() return true end)
--> false,"user_script:1: invalid order function for sorting"

table.sort({1, 2, 3}, 5)
--> false,"user_script:1: bad argument #2 to 'sort' (function expected, got number)"

table.setn({}, 1)
--> false,"user_script:1: 'setn' is obsolete"

return table.foreach({1, 2, a = 3}, function(k, v) if k == 'a' then return v end end), table.foreachi({5, 6}, function(i, v) if i == 2 then return v end end)
--> true,3,6

return math.floor(-1.5), math.ceil(1.2), math.abs(-3), math.max(1, 5, 3), math.min(4, 2, 8), math.fmod(7, 3), math.fmod(-7, 3), math.sqrt(16), math.modf(3.7), math.modf(-3.7), math.pi
--> true,-2,2,3,5,2,1,-1,4,3,-3,3.14159265358979

return math.exp(1), math.exp(0), math.exp(-5), math.log(10), math.log(2), math.log10(1000), math.log10(2), math.pow(2, 10), math.exp(700), math.log(1e-300), math.log10(1e15)
--> true,2.71828182845905,1,0.00673794699908547,2.30258509299405,0.693147180559945,3,0.301029995663981,1024,1.014232054735e+304,-690.775527898214,15

return math.sin(1), math.cos(1), math.tan(1), math.asin(0.5), math.acos(0.5), math.atan(1), math.atan2(1, 2), math.sinh(1), math.cosh(1), math.tanh(1), math.deg(1), math.rad(180)
--> true,0.841470984807897,0.54030230586814,1.5574077246549,0.523598775598299,1.0471975511966,0.785398163397448,0.463647609000806,1.1752011936438,1.54308063481524,0.761594155955765,57.2957795130823,3.14159265358979

return math.frexp(10), math.ldexp(0.5, 4), math.mod(7, 3), math.frexp(0)
--> true,0.625,8,1,0,0

return math.max()
--> false,"user_script:1: bad argument #1 to 'max' (number expected, got no value)"

return math.floor('x')
--> false,"user_script:1: bad argument #1 to 'floor' (number expected, got string)"

return math.floor('5.7'), math.floor({})
--> false,"user_script:1: bad argument #1 to 'floor' (number expected, got table)"

math.randomseed(5) return math.random(), math.random(10), math.random(5, 8), math.random(100)
--> true,0.524839579372126,3,8,20

math.randomseed(0) local t = {} for i = 1, 10 do t[i] = math.random(1000) end return t
--> true,{1,171 2,750 3,97 4,871 5,578 6,786 7,693 8,369 9,874 10,746}

return math.random(0)
--> false,"user_script:1: bad argument #1 to 'random' (interval is empty)"

return math.random(5, 1)
--> false,"user_script:1: bad argument #2 to 'random' (interval is empty)"

return math.random(1, 2, 3)
--> false,"user_script:1: wrong number of arguments"

return bit.band(255, 15), bit.bor(1, 2, 4), bit.bxor(5, 1), bit.bnot(0), bit.lshift(1, 31), bit.rshift(-1, 28), bit.arshift(-16, 2), bit.tobit(2^32 + 5), bit.tohex(255), bit.tohex(255, 4), bit.tohex(255, -4), bit.rol(1, 33), bit.ror(1, 1), bit.bswap(1), bit.tobit(1.5), bit.tobit(2.5), bit.tobit(-1.7), bit.tohex(0xdeadbeef, -8), bit.tohex(5, 0)
--> true,15,7,4,-1,-2147483648,15,-4,5,"000000ff","00ff","00FF",2,-2147483648,16777216,2,2,-2,"DEADBEEF",""

return bit.band()
--> false,"user_script:1: bad argument #1 to 'band' (number expected, got no value)"

return bit.band('x')
--> false,"user_script:1: bad argument #1 to 'band' (number expected, got string)"

return cjson.encode({1, 2, 3}), cjson.encode({a = 1, b = 'x', c = {true, false}}), cjson.encode({}), cjson.encode('a"b\\c/d\n\t\1\127é'), cjson.encode(1.5), cjson.encode(1e15), cjson.encode(0.1), cjson.encode(cjson.null), cjson.encode(nil), cjson.encode({[1] = 1, [2] = 2, [4] = 4}), cjson.encode({[0] = 1}), cjson.encode({[1.5] = 1})
--> true,"[1,2,3]","{\"a\":1,\"c\":[true,false],\"b\":\"x\"}","{}","\"a\\\"b\\\\c\\/d\\n\\t\\u0001\\u007fé\"","1.5","1e+15","0.1","null","null","[1,2,null,4]","{\"0\":1}","{\"1.5\":1}"

return cjson.encode({[1] = 1, [100] = 2})
--> false,"user_script:1: Cannot serialise table: excessively sparse array"

return cjson.encode({[{}] = 1})
--> false,"user_script:1: Cannot serialise table: table key must be a number or string"

return cjson.encode(function() end)
--> false,"user_script:1: Cannot serialise function: type not supported"

return cjson.encode(0/0)
--> false,"user_script:1: Cannot serialise number: must not be NaN or Inf"

return cjson.encode()
--> false,"user_script:1: bad argument #1 to 'encode' (expected 1 argument)"

return cjson.decode('{"a":1,"b":[1,2,{"c":null}],"d":"x\\u00e4\\ud83d\\ude00\\n","e":true,"f":-1.5e3}')
--> true,{"a",1 "b",{1,1 2,2 3,{"c",userdata}} "e",true "d","xä😀\\n" "f",-1500}

return cjson.decode('[]'), cjson.decode('{}'), cjson.decode(' 5 '), cjson.decode('"x"'), cjson.decode('null') == cjson.null, cjson.decode('[1,2,3]')
--> true,{},{},5,"x",true,{1,1 2,2 3,3}

return cjson.decode('{"a":}')
--> false,"user_script:1: Expected value but found T_OBJ_END at character 6"

return cjson.decode('[1,2')
--> false,"user_script:1: Expected comma or array end but found T_END at character 5"

return cjson.decode('{a:1}')
--> false,"user_script:1: Expected object key string but found invalid token at character 2"

return cjson.decode('{"a" 1}')
--> false,"user_script:1: Expected colon but found T_NUMBER at character 6"

return cjson.decode('[1 2]')
--> false,"user_script:1: Expected comma or array end but found T_NUMBER at character 4"

return cjson.decode('')
--> false,"user_script:1: Expected value but found T_END at character 1"

return cjson.decode('x')
--> false,"user_script:1: Expected value but found invalid token at character 1"

return cjson.decode('"abc')
--> false,"user_script:1: Expected value but found unexpected end of string at character 5"

return cjson.decode('"\\q"')
--> false,"user_script:1: Expected value but found invalid escape code at character 2"

return cjson.decode('"\\u12"')
--> false,"user_script:1: Expected value but found invalid unicode escape code at character 2"

return cjson.decode('"\\ud800"')
--> false,"user_script:1: Expected value but found invalid unicode escape code at character 2"

return cjson.decode('[1] 2')
--> false,"user_script:1: Expected the end but found T_NUMBER at character 5"

return cjson.decode('0x10'), cjson.decode('inf'), cjson.decode('-inf'), cjson.decode('007'), cjson.decode('1.'), cjson.decode('1e5x')
--> false,"user_script:1: Expected the end but found invalid token at character 4"

return cjson.decode('tru')
--> false,"user_script:1: Expected value but found invalid token at character 1"

return cjson.decode(5), cjson.decode()
--> false,"user_script:1: bad argument #1 to 'decode' (expected 1 argument)"

cjson.encode_sparse_array(true) local a = cjson.encode({[1] = 1, [100] = 2}) cjson.encode_sparse_array(false) return a, cjson.encode_max_depth(), cjson.encode_number_precision(), cjson.encode_sparse_array(), cjson.encode_invalid_numbers(), cjson.decode_invalid_numbers(), cjson.encode_keep_buffer()
--> true,"{\"1\":1,\"100\":2}",1000,14,false,false,true,true

return cjson.encode_number_precision(20)
--> false,"user_script:1: bad argument #1 to 'encode_number_precision' (expected integer between 1 and 14)"

return cjson.encode_invalid_numbers('maybe')
--> false,"user_script:1: bad argument #1 to 'encode_invalid_numbers' (invalid option 'maybe')"

return cjson.encode_max_depth(1, 2)
--> false,"user_script:1: bad argument #2 to 'encode_max_depth' (found too many arguments)"

cjson.encode_number_precision(3) local s = cjson.encode({1.23456, 100000, 12}) cjson.encode_number_precision(14) return s
--> true,"[1.23,1e+05,12]"

local t = {} t.t = t return cjson.encode(t)
--> false,"user_script:1: Cannot serialise, excessive nesting (1001)"

return cjson.decode(('['):rep(1001) .. (']'):rep(1001))
--> false,"user_script:1: Found too many nested data structures (1001) at character 1001"

local function hex(s) return (s:gsub('.', function(c) return string.format('%02x', c:byte()) end)) end return hex(cmsgpack.pack(1)), hex(cmsgpack.pack(-1, 127, 128, 255, 256, 65535, 65536, 2^32, -32, -33, -128, -129, -32768, -32769, -2^31 - 1)), hex(cmsgpack.pack(1.5, 0.1, 1e300, true, false, nil)), hex(cmsgpack.pack('abc', ('x'):rep(40))), hex(cmsgpack.pack({1, 2, 3})), hex(cmsgpack.pack({a = 1, [5] = 'x'})), hex(cmsgpack.pack({}))
--> true,"01","ff7fcc80ccffcd0100cdffffce00010000cf0000000100000000e0d0dfd080d1ff7fd18000d2ffff7fffd3ffffffff7fffffff","ca3fc00000cb3fb999999999999acb7e37e43c8800759cc3c2c0","a3616263d92878787878787878787878787878787878787878787878787878787878787878787878787878787878","93010203","82a1610105a178","90"

return cmsgpack.unpack(cmsgpack.pack({1, 'two', {three = 3}}, 5, nil, true)), cmsgpack.unpack_one(cmsgpack.pack(1, 2, 3)), cmsgpack.unpack_limit(cmsgpack.pack(1, 2, 3), 2), cmsgpack.unpack_limit(cmsgpack.pack(1, 2, 3), 5, 1)
--> true,{1,1 2,"two" 3,{"three",3}},1,2,-1,2,3

return cmsgpack.unpack('\147\1')
--> false,"user_script:1: Missing bytes in input."

return cmsgpack.unpack('\193')
--> false,"user_script:1: Bad data format in input."

return cmsgpack.pack()
--> false,"user_script:1: bad argument #0 to 'pack' (MessagePack pack needs input.)"

return cmsgpack.unpack_one('abc', 10)
--> false,"user_script:1: Start offset 10 greater than input length 3."

return cmsgpack.unpack_one('abc', -1)
--> false,"user_script:1: Invalid request to unpack with offset of -1 and limit of 3."

local function hex(s) return (s:gsub('.', function(c) return string.format('%02x', c:byte()) end)) end return hex(struct.pack('>I2I4', 1, 2)), hex(struct.pack('<i8', -1)), hex(struct.pack('!8bi8', 1, 2)), hex(struct.pack('fd', 1.5, 2.5)), hex(struct.pack('>d', 0.1)), hex(struct.pack('sc3c0', 'ab', 'xyzw', 'all')), hex(struct.pack('bxb', 1, 2)), hex(struct.pack('>Lh', 5, -2))
--> true,"000100000002","ffffffffffffffff","01000000000000000200000000000000","0000c03f0000000000000440","3fb999999999999a","61620078797a616c6c","010002","0000000000000005fffe"

return struct.unpack('>I2I4', '\0\1\0\0\0\2'), struct.unpack('<i4', '\255\255\255\255'), struct.unpack('s', 'abc\0def'), struct.unpack('bc0', '\3abcdef'), struct.unpack('d', struct.pack('d', 1.5)), struct.unpack('i2', 'xxab', 3), struct.size('i4i8'), struct.size('!i4i8')
--> true,1,-1,"abc","abc",1.5,25185,12,16

return struct.unpack('I4', 'ab')
--> false,"user_script:1: bad argument #2 to 'unpack' (data string too short)"

return struct.pack('y', 1)
--> false,"user_script:1: bad argument #1 to 'pack' (invalid format option 'y')"

return struct.pack('i3', 1)
--> true,"\000\000"

return struct.pack('i4')
--> false,"user_script:1: bad argument #2 to 'pack' (number expected, got nil)"

return struct.unpack('s', 'abc')
--> false,"user_script:1: unfinished string in data"

return struct.unpack('c0', 'abc')
--> false,"user_script:1: format 'c0' needs a previous size"

return struct.pack('c5', 'abc')
--> false,"user_script:1: bad argument #3 to 'pack' (string too short)"

return struct.size('s')
--> false,"user_script:1: bad argument #1 to 'size' (option 's' has no fixed size)"

local co = coroutine.create(function(a, b) local c = coroutine.yield(a + b) local d, e = coroutine.yield(c * 2) return d + e end) return coroutine.resume(co, 1, 2), coroutine.resume(co, 10), coroutine.resume(co, 3, 4), coroutine.resume(co), coroutine.status(co)
--> true,true,true,true,false,"dead"

local co = coroutine.create(function() error('inside') end) return coroutine.resume(co)
--> true,false,"user_script:1: inside"

local co = coroutine.create(function() error({1}) end) return coroutine.resume(co)
--> true,false,{1,1}

local f = coroutine.wrap(function() for i = 1, 3 do coroutine.yield(i) end end) return f(), f(), f(), f(), pcall(f)
--> true,1,2,3,nil,false,"cannot resume dead coroutine"

local f = coroutine.wrap(function() error('wrapped') end) f()
--> false,"user_script:1: user_script:1: wrapped"

coroutine.yield(1)
--> false,"attempt to yield across metamethod/C-call boundary"

local co co = coroutine.create(function() return coroutine.status(co), coroutine.resume(co), coroutine.running() == co end) return coroutine.resume(co)
--> true,true,"running",false,true

local co = coroutine.wrap(function() return pcall(function() coroutine.yield(1) end) end) return co()
--> true,false,"attempt to yield across metamethod/C-call boundary"

local co = coroutine.wrap(function() table.sort({3, 2, 1}, function() coroutine.yield(1) end) end) return co()
--> false,"user_script:1: attempt to yield across metamethod/C-call boundary"

return coroutine.resume(5)
--> false,"user_script:1: bad argument #1 to 'resume' (coroutine expected)"

return coroutine.create(5)
--> false,"user_script:1: bad argument #1 to 'create' (Lua function expected)"

return coroutine.create(type)
--> false,"user_script:1: bad argument #1 to 'create' (Lua function expected)"

return coroutine.running()
--> true,nil

local f = coroutine.wrap(function(...) local n = select('#', ...) while true do n = n + select('#', coroutine.yield(n)) end end) return f(1, 2), f(), f(1, 2, 3)
--> true,2,2,5

return loadstring('return 1 + 1')(), loadstring('x x'), loadstring('return ...', 'name')(5)
--> true,2,nil,5

return loadstring('error("x")')
--> true,function

return pcall(loadstring('error("x")'))
--> true,false,"[string \"error(\"x\")\"]:1: x"

return pcall(loadstring('error("x")', '@file'))
--> true,false,"file:1: x"

return pcall(loadstring('\n\nerror("x")', 'a long name of a chunk that has many characters and more and more of them'))
--> true,false,"[string \"a long name of a chunk that has many charac...\"]:3: x"

local parts = {'return ', '5', ' + 1'} local i = 0 return load(function() i = i + 1 return parts[i] end)()
--> true,6

return load(function() return {} end)
--> true,nil,"user_script:1: reader function must return a string"

return load('return 1')
--> false,"user_script:1: bad argument #1 to 'load' (function expected, got string)"

return loadstring('return 1 +')
--> true,nil,"[string \"return 1 +\"]:1: unexpected symbol near '<eof>'"

return loadstring('for')
--> true,nil,"[string \"for\"]:1: '<name>' expected near '<eof>'"

return loadstring('x = = 1')
--> true,nil,"[string \"x = = 1\"]:1: unexpected symbol near '='"

return loadstring('"abc')
--> true,nil,"[string \"\"abc\"]:1: unfinished string near '<eof>'"

return loadstring("x = 'abc\ndef'")
--> true,nil,"[string \"x = 'abc...\"]:1: unfinished string near ''abc'"

return loadstring('x = [[abc')
--> true,nil,"[string \"x = [[abc\"]:1: unfinished long string near '<eof>'"

return loadstring('--[[ abc')
--> true,nil,"[string \"--[[ abc\"]:1: unfinished long comment near '<eof>'"

return loadstring('x = 3x')
--> true,nil,"[string \"x = 3x\"]:1: malformed number near '3x'"

return loadstring('x = 1..2')
--> true,nil,"[string \"x = 1..2\"]:1: malformed number near '1..2'"

return loadstring('if x then')
--> true,nil,"[string \"if x then\"]:1: 'end' expected near '<eof>'"

return loadstring('if x then\n\nfoo')
--> true,nil,"[string \"if x then...\"]:3: '=' expected near '<eof>'"

return loadstring('function f() return 1 x end')
--> true,nil,"[string \"function f() return 1 x end\"]:1: 'end' expected near 'x'"

return loadstring('break')
--> true,nil,"[string \"break\"]:1: no loop to break near '<eof>'"

return loadstring('function f() return ... end')
--> true,nil,"[string \"function f() return ... end\"]:1: cannot use '...' outside a vararg function near '...'"

return loadstring('local function f(a, b, end')
--> true,nil,"[string \"local function f(a, b, end\"]:1: <name> or '...' expected near 'end'"

return loadstring('x')
--> true,nil,"[string \"x\"]:1: '=' expected near '<eof>'"

return loadstring('x.y')
--> true,nil,"[string \"x.y\"]:1: '=' expected near '<eof>'"

return loadstring('f() = 1')
--> true,nil,"[string \"f() = 1\"]:1: unexpected symbol near '='"

return loadstring('(x)')
--> true,nil,"[string \"(x)\"]:1: syntax error near '<eof>'"

return loadstring('(x) = 1')
--> true,nil,"[string \"(x) = 1\"]:1: syntax error near '='"

return loadstring('a, b')
--> true,nil,"[string \"a, b\"]:1: '=' expected near '<eof>'"

return loadstring('f\n(x)')
--> true,nil,"[string \"f...\"]:2: ambiguous syntax (function call x new statement) near '('"

return loadstring('return {1, 2')
--> true,nil,"[string \"return {1, 2\"]:1: '}' expected near '<eof>'"

return loadstring('x = "\\300"')
--> true,nil,"[string \"x = \"\\300\"\"]:1: escape sequence too large near '\"'"

return loadstring('x = @')
--> true,nil,"[string \"x = @\"]:1: unexpected symbol near '@'"

return loadstring('x = \1')
--> true,nil,"[string \"x = \"]:1: unexpected symbol near 'char(1)'"

return loadstring('goto x')
--> true,nil,"[string \"goto x\"]:1: '=' expected near 'x'"

return loadstring('x = [=abc')
--> true,nil,"[string \"x = [=abc\"]:1: invalid long string delimiter near '[='"

return loadstring('x = [[a [[b]] c]]')
--> true,nil,"[string \"x = [[a [[b]] c]]\"]:1: '=' expected near ']'"

return loadstring('local x <const> = 5')
--> true,nil,"[string \"local x <const> = 5\"]:1: unexpected symbol near '<'"

return loadstring('a.b:c = 1')
--> true,nil,"[string \"a.b:c = 1\"]:1: function arguments expected near '='"

return loadstring('a:b.c()')
--> true,nil,"[string \"a:b.c()\"]:1: function arguments expected near '.'"

return loadstring('return 1, ')
--> true,nil,"[string \"return 1, \"]:1: unexpected symbol near '<eof>'"

return loadstring('for i = 1 do end')
--> true,nil,"[string \"for i = 1 do end\"]:1: ',' expected near 'do'"

return loadstring('for i in x end')
--> true,nil,"[string \"for i in x end\"]:1: 'do' expected near 'end'"

return loadstring('for 5 = 1, 2 do end')
--> true,nil,"[string \"for 5 = 1, 2 do end\"]:1: '<name>' expected near '5'"

return loadstring('local t = {} t.5 = 1')
--> true,nil,"[string \"local t = {} t.5 = 1\"]:1: '=' expected near '.5'"

return loadstring('return "a" "b"')
--> true,nil,"[string \"return \"a\" \"b\"\"]:1: '<eof>' expected near '\"b\"'"

return loadstring('until x')
--> true,nil,"[string \"until x\"]:1: '<eof>' expected near 'until'"

return loadstring(('('):rep(300))
--> true,nil,"[string \"(((((((((((((((((((((((((((((((((((((((((((((((((((((((((((((((...\"]:1: chunk has too many syntax levels"

return loadstring('return ' .. ('('):rep(190) .. '1' .. (')'):rep(190))
--> true,function

return loadstring(('do '):rep(250) .. (' end'):rep(250))
--> true,nil,"[string \"do do do do do do do do do do do do do do do do do do do do do ...\"]:1: chunk has too many syntax levels"

local t = {} for i = 1, 201 do t[i] = 'local a' .. i end return loadstring(table.concat(t, '\n'))
--> true,nil,"[string \"local a1...\"]:201: main function has more than 200 local variables"

local t = {'local a'} for i = 1, 100 do t[#t + 1] = 'local b' .. i end t[#t + 1] = 'return function() return a' for i = 1, 100 do t[#t + 1] = ', b' .. i end t[#t + 1] = ' end' return loadstring(table.concat(t, ' '))
--> true,nil,"[string \"local a local b1 local b2 local b3 local b4 local b5 local b6 l...\"]:1: function at line 1 has more than 60 upvalues"

local function f(n) return n == 0 and 0 or 1 + f(n - 1) end return f(1000)
--> true,1000

local function f(n) return f(n + 1) + 1 end return f(1)
--> false,"user_script:1: stack overflow"

local function f(n) if n == 0 then return 'done' end return f(n - 1) end return f(100000)
--> true,"done"

local function f(n) return pcall(f, n + 1) end return select('#', f(1))
--> true,199

local t = setmetatable({}, {__index = function(t, k) return t[k + 1] end}) return t[1]
--> false,"user_script:1: C stack overflow"

local t = {} setmetatable(t, {__index = t}) return t.x
--> false,"user_script:1: loop in gettable"

return collectgarbage('step'), type(gcinfo()), collectgarbage('collect')
--> true,false,"number",0

return _VERSION, _G._G == _G, _G.string == string
--> true,"Lua 5.1",true,true

return 0x10, 1e3, .5, 3., 0xA.8, 1E-2
--> -ERR Error compiling script (new function): user_script:1: 'end' expected near '.8'

return 'a\65b\0c\n\t\\\'\"\a\z', "x\
y", [[
first
second]], [==[a]]b]==], #[[
x]]
--> true,"aAb\000c\\n	\\'\"z","x\\ny","first\\nsecond","a]]b",1

return 1 --[[ comment ]] + --[==[ long
]==] 2 -- end
--> true,3

return 2^3^2, -2^2, not 1 == 2, 1 .. 2 == '12', 2 * 3 + 4 % 3, 1 + 2 < 4 and 5 or 6, 'a' .. 'b' == 'ab', -3 ^ 2, 2 ^ -1
--> true,512,-4,false,true,7,5,true,-9,0.5

local a <= 1
--> -ERR Error compiling script (new function): user_script:1: unexpected symbol near '<='

return #'abc' + 1, -#'abc', not #'abc'
--> true,4,-3,false

local t = {f = function(self, x) return self.v + x end, v = 10} return t:f(5), t.f(t, 1), t['f'](t, 2)
--> true,15,11,12

local t = {{1, 2}, {3, 4}} local s = 0 for _, row in ipairs(t) do for _, v in ipairs(row) do s = s + v end end return s
--> true,10

local f = function(a, b, ...) local x, y = ... return a, b, x, y, select('#', ...) end return f(1), f(1, 2, 3), f(1, 2, 3, 4, 5)
--> true,1,1,1,2,3,4,3

local t = {1, 2, 3, 4, 5, 6, 7, 8} for i = 1, 8 do t[i] = nil end t.x = 1 t[1] = 'a' t[5] = 'b' return t, #t
--> true,{1,"a" 5,"b" "x",1},1

local t = {} for i = 100, 1, -1 do t[i] = i end return #t, t
--> true,100,{1,1 2,2 3,3 4,4 5,5 6,6 7,7 8,8 9,9 10,10 11,11 12,12 13,13 14,14 15,15 16,16 17,17 18,18 19,19 20,20 21,21 22,22 23,23 24,24 25,25 26,26 27,27 28,28 29,29 30,30 31,31 32,32 33,33 34,34 35,35 36,36 37,37 38,38 39,39 40,40 41,41 42,42 43,43 44,44 45,45 46,46 47,47 48,48 49,49 50,50 51,51 52,52 53,53 54,54 55,55 56,56 57,57 58,58 59,59 60,60 61,61 62,62 63,63 64,64 65,65 66,66 67,67 68,68 69,69 70,70 71,71 72,72 73,73 74,74 75,75 76,76 77,77 78,78 79,79 80,80 81,81 82,82 83,83 84,84 85,85 86,86 87,87 88,88 89,89 90,90 91,91 92,92 93,93 94,94 95,95 96,96 97,97 98,98 99,99 100,100}

local t = {} for i = 1, 10 do t[i] = i end for i = 1, 10, 2 do t[i] = nil end t.a = 1 t.b = 2 t.c = 3 return t, #t
--> true,{6,6 2,2 8,8 10,10 "c",3 4,4 "b",2 "a",1},0

local t = {a = 1, b = 2, c = 3, d = 4} for k in pairs(t) do t[k] = nil end t.e = 5 t.f = 6 return t
--> true,{"e",5 "f",6}

local s = 0 for i = 1, 100 do s = s + i * i / 3 end return s
--> true,112783.333333333

local t = {[1] = 'a', [2] = 'b', [3] = 'c', 'x', 'y'} return t
--> true,{1,"x" 2,"y" 3,"c"}

return (function(...) return select('#', ...) end)(nil, nil, nil)
--> true,3

return string.format('%s', nil)
--> false,"user_script:1: bad argument #2 to 'format' (string expected, got nil)"

return string.format('%s', {})
--> false,"user_script:1: bad argument #2 to 'format' (string expected, got table)"

return tostring(), 1
--> false,"user_script:1: bad argument #1 to 'tostring' (value expected)"

return ipairs()
--> false,"user_script:1: bad argument #1 to 'ipairs' (table expected, got no value)"

return ipairs('x')
--> false,"user_script:1: bad argument #1 to 'ipairs' (table expected, got string)"

return tostring(12345678901234567890), 12345678901234567890 % 10, 2^63, -2^63
--> true,"1.2345678901235e+19",0,9.22337203685478e+18,-9.22337203685478e+18

local a = {} a.b = {} a.b.c = function() return nil end return a.b.c().d
--> false,"user_script:1: attempt to index a nil value"

local a = {} return a.b.c.d
--> false,"user_script:1: attempt to index field 'b' (a nil value)"

local up = nil local f = function() return up.x end return f()
--> false,"user_script:1: attempt to index upvalue 'up' (a nil value)"

local up = nil local f = function() up() end return f()
--> false,"user_script:1: attempt to call upvalue 'up' (a nil value)"

local up = nil local f = function() return up + 1 end return f()
--> false,"user_script:1: attempt to perform arithmetic on upvalue 'up' (a nil value)"

return (nil).x
--> false,"user_script:1: attempt to index a nil value"

return (1)(2)
--> false,"user_script:1: attempt to call a number value"

return ('x' .. nil)
--> false,"user_script:1: attempt to concatenate a nil value"

local t = {1} return t[1].x.y
--> false,"user_script:1: attempt to index field '?' (a number value)"

local t, k = {}, 'key' return t[k].x
--> false,"user_script:1: attempt to index field '?' (a nil value)"

local t, k = {}, 'key' t[k]()
--> false,"user_script:1: attempt to call field '?' (a nil value)"

return -nil
--> false,"user_script:1: attempt to perform arithmetic on a nil value"

return -('x')
--> false,"user_script:1: attempt to perform arithmetic on a string value"

local s = 'x' return -s
--> false,"user_script:1: attempt to perform arithmetic on local 's' (a string value)"

return 1 + nil
--> false,"user_script:1: attempt to perform arithmetic on a nil value"

return redis_undefined.x
--> false,"user_script:1: Script attempted to access nonexistent global variable 'redis_undefined'"

return redis_undefined()
--> false,"user_script:1: Script attempted to access nonexistent global variable 'redis_undefined'"

local ok, e = pcall(function() local x = nil; x = x + 1 end) return e
--> true,"user_script:1: attempt to perform arithmetic on local 'x' (a nil value)"

return 5 % 0, 5 / 0, -5 / 0, 0 / 0 ~= 0 / 0
--> true,-nan,inf,-inf,true

return 1e308 * 10, -1e308 * 10, 5e-324, 1.7976931348623157e308
--> true,inf,-inf,4.94065645841247e-324,1.79769313486232e+308

return cmsgpack.unpack('\217\3abc')
--> true,"abc"

return cmsgpack.unpack('\196\3abc')
--> false,"user_script:1: Bad data format in input."

return cmsgpack.unpack('\199\3abc')
--> false,"user_script:1: Bad data format in input."

return cmsgpack.unpack('\207\255\255\255\255\255\255\255\255'), cmsgpack.unpack('\211\255\255\255\255\255\255\255\255')
--> true,-1,-1

return cmsgpack.unpack(''), cmsgpack.unpack(cmsgpack.pack({[1] = 1, [2] = 2, [4] = 4}))
--> true,nil,{1,1 2,2 4,4}

return cmsgpack.unpack('\130\192\1\1\2')
--> false,"table index is nil"

return struct.size('c0')
--> false,"user_script:1: bad argument #1 to 'size' (option 'c0' has no fixed size)"

return struct.size('i3i5i7h')
--> true,17

return struct.pack('i33', 1)
--> false,"user_script:1: integral size 33 is larger than limit of 32"

return struct.pack('!8i3i3', 1, 2)
--> true,"\000\000\000\000\000\000\000\000"

return struct.pack('!3b', 1)
--> false,"user_script:1: alignment 3 is not a power of 2"

return struct.pack('i0', 1)
--> true,""

return struct.pack('i99999999999', 1)
--> false,"user_script:1: integral size overflow"

return struct.unpack('i3', 'abc'), struct.unpack('I3', 'abc'), struct.unpack('>i3', '\255\255\254')
--> true,6513249,6513249,-2,4

return struct.unpack('b', 'abc', 0)
--> false,"user_script:1: bad argument #3 to 'unpack' (offset must be 1 or greater)"

return struct.unpack('b', 'abc', 10)
--> false,"user_script:1: bad argument #2 to 'unpack' (data string too short)"

return struct.unpack('i16', ('x'):rep(16))
--> true,8.6808207405692e+18,17

return #struct.pack('i16', -5), struct.pack('i16', -5):byte(1, 16)
--> true,16,251,255,255,255,255,255,255,255,0,0,0,0,0,0,0,0

return struct.pack('I8', 2^63):byte(1, 8), struct.pack('I8', 2^64):byte(1, 8)
--> true,0,0,0,0,0,0,0,0,0

return struct.pack('B', 300):byte(), struct.pack('b', -1.9):byte()
--> true,44,255

return struct.unpack('b', 'abc', -1)
--> false,"user_script:1: bad argument #2 to 'unpack' (data string too short)"

return struct.unpack('', 'abc', -5)
--> true,-5

return select(2^32 + 1, 5, 6)
--> true,5,6

return select(1e15, 5, 6)
--> false,"user_script:1: bad argument #1 to 'select' (index out of range)"

return bit.band(1, {}, 'x')
--> false,"user_script:1: bad argument #3 to 'band' (number expected, got string)"

return bit.tohex(1, nil)
--> false,"user_script:1: bad argument #2 to 'tohex' (number expected, got nil)"

return struct.pack('i999999999', 1)
--> false,"user_script:1: integral size 999999999 is larger than limit of 32"

return struct.pack('!3i', 1)
--> false,"user_script:1: alignment 3 is not a power of 2"

return table.foreach({1}, function() pcall(type, 1) end), table.foreachi({1}, function() pcall(type, 1) end), 3
--> true,nil,nil,3

local t = {2, 1} return (table.sort(t, function(a, b) return pcall(type, 1) and a < b end)), t
--> true,nil,{1,1 2,2}

return pcall(rawset, {}, nil, 1), pcall(string.format, '%123d'), pcall(cmsgpack.unpack_one, {}, 'x'), pcall(cjson.encode_keep_buffer, 'x', 1)
--> true,false,false,false,false,"bad argument #2 to '?' (found too many arguments)"

math.randomseed(0) return cmsgpack.unpack_limit('abc', 2^40), struct.size('1b'), math.random(2^31, 3), pcall(math.random, 2^32)
--> true,-1,1,-2514334062,false,"bad argument #1 to '?' (interval is empty)"

local x = {} local function f() x = 'text' return 1 end return (x)[f()]
--> true,nil

local x = {} return ('a' and x) + 1
--> false,"user_script:1: attempt to perform arithmetic on local 'x' (a table value)"

local x = {} return ((x or 1) and x) + 1
--> false,"user_script:1: attempt to perform arithmetic on local 'x' (a table value)"

local x = {} return ((x and 1) and x) + 1
--> false,"user_script:1: attempt to perform arithmetic on a table value"

return 1 + setmetatable({}, {__add = 'a'})
--> false,"user_script:1: attempt to call a string value"

for i in ipairs do end
--> false,"user_script:1: bad argument #1 to '(for generator)' (table expected, got nil)"

return {[nil] = [[
]]}
--> false,"user_script:2: table index is nil"

return pcall(xpcall, type, function() end)
--> true,true,false,nil

return 'a' < coroutine.create(function() end)
--> false,"user_script:1: attempt to compare two string values"

return pcall(string.gsub, 'a', 'a', true, 'x'), tonumber('-nan') ~= nil, 2^-1.5
--> true,false,true,0.353553390593274

local s = ('b'):rep(7997) return select('#', struct.unpack(s, s)), pcall(struct.unpack, s .. 'b', s .. 'b')
--> true,7998,false,"stack overflow (too many results)"

return string.find('a\0.b', '\0.')
--> true,2,3

return tonumber('-+1', 16), tonumber('+-1', 16), tonumber('+1', 16), tonumber('1_0', 16), tonumber('', 16), tonumber('0x', 16)
--> true,nil,nil,1,nil,nil,nil

return bit.tobit(tonumber('nan')), bit.tobit(math.sqrt(-1)), bit.tobit(0/0)
--> true,0,0,0

local t = {} for _, first in ipairs{'=', '@', ''} do for _, n in ipairs{42, 43, 52, 53, 63, 72, 73, 90} do local name = first .. ('x'):rep(n - 1) .. 'y' t[#t + 1] = #select(2, loadstring('?', name)) .. ' ' .. select(2, pcall(loadstring('error("e")', name))):gsub('x+', string.len) end end return table.concat(t, ',')
--> true,"72 41y:1: e,73 42y:1: e,82 51y:1: e,83 52y:1: e,93 59:1: e,102 59:1: e,103 59:1: e,109 59:1: e,72 41y:1: e,73 42y:1: e,82 51y:1: e,83 ...51y:1: e,93 ...51y:1: e,102 ...51y:1: e,105 ...51y:1: e,105 ...51y:1: e,83 [string \"41y\"]:1: e,84 [string \"42y\"]:1: e,93 [string \"43...\"]:1: e,94 [string \"43...\"]:1: e,104 [string \"43...\"]:1: e,107 [string \"43...\"]:1: e,107 [string \"43...\"]:1: e,107 [string \"43...\"]:1: e"

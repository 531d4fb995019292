-- The math library of Lua 5.1: it takes numerals in strings, and returns only floats.
local host = ...
local number, integer = host.number, host.integer
local library = { pi = math.pi, huge = math.huge }

local unary = {
  floor = function(x) return x // 1 end,
  ceil = function(x) return -(-x // 1) end,
  log10 = function(x) return math.log(x, 10) end,
  cosh = function(x) return (math.exp(x) + math.exp(-x)) / 2 end,
  sinh = function(x) return (math.exp(x) - math.exp(-x)) / 2 end,
  tanh = function(x) return 1 - 2 / (math.exp(2 * x) + 1) end,
}
for name in string.gmatch("abs acos asin atan cos deg exp log rad sin sqrt tan", "%S+") do unary[name] = math[name] end

function unary.modf(x)
  local whole, fraction = math.modf(x)
  return whole * 1.0, fraction
end

-- In two steps, because the power alone may overflow.
local function scaled(x, exponent) return x * 2 ^ (exponent // 2) * 2 ^ (exponent // 1 - exponent // 2) end

function unary.frexp(x)
  if x == 0 or x - x ~= 0 then return x, 0 end
  local exponent = math.log(math.abs(x), 2) // 1
  if math.abs(scaled(x, -exponent)) >= 1 then exponent = exponent + 1 end
  return scaled(x, -exponent), exponent
end

for name, apply in next, unary do
  library[name] = function(x) return apply(number(x, 1, name)) end
end

for name, apply in next, { atan2 = math.atan, fmod = math.fmod, mod = math.fmod, ldexp = scaled, pow = function(x, y) return x ^ y end } do
  library[name] = function(x, y) return apply(number(x, 1, name), number(y, 2, name)) end
end

for name, choose in next, { min = math.min, max = math.max } do
  library[name] = function(...)
    local values = table.pack(...)
    local chosen = number(values[1], 1, name)
    for at = 2, values.n do chosen = choose(chosen, number(values[at], at, name)) end
    return chosen
  end
end

-- The generator is lrand48 of POSIX, so a seed gives the same numbers as in Redis.
function library.randomseed(seed)
  host.state.random = integer(seed, 1, "randomseed") << 16 | 0x330E
end

function library.random(low, high)
  local state = ((host.state.random or math.random(0)) * 0x5DEECE66D + 0xB) & 0xFFFFFFFFFFFF
  host.state.random = state
  local fraction = (state >> 17) % 0x7FFFFFFF / 0x7FFFFFFF
  if not low then return fraction end
  local position = high and 2 or 1
  low, high = high and integer(low, 1, "random") or 1, integer(high or low, position, "random")
  if low > high then host.fail("bad argument #%d to 'random' (interval is empty)", position) end
  return fraction * (high - low + 1) // 1 + low
end

host.globals.math = host.readonly(library)

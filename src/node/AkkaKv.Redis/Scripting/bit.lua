-- The interface of LuaBitOp: operations on 32 bits, with signed results.
local host = ...
local library = {}

local MASK, SIGN = 0xFFFFFFFF, 0x80000000

-- The sum has the rounded number in the low bits of its mantissa.
local function bits(value, position, name)
  return (string.unpack("<I4", string.pack("<d", host.number(value, position, name) + (2 ^ 52 + 2 ^ 51))))
end

local function signed(x) return (x & MASK ~ SIGN) - SIGN end

for name, apply in next, {
  tobit = function(x) return x end,
  bnot = function(x) return ~x end,
  bswap = function(x) return string.unpack("<I4", string.pack(">I4", x)) end,
} do
  library[name] = function(x) return signed(apply(bits(x, 1, name))) * 1.0 end
end

for name, apply in next, {
  lshift = function(x, by) return x << by end,
  rshift = function(x, by) return x >> by end,
  arshift = function(x, by) return signed(x) >> by end,
  rol = function(x, by) return x << by | x >> 32 - by end,
  ror = function(x, by) return x >> by | x << 32 - by end,
} do
  library[name] = function(x, by) return signed(apply(bits(x, 1, name), bits(by, 2, name) & 31)) * 1.0 end
end

for name, apply in next, {
  band = function(x, y) return x & y end,
  bor = function(x, y) return x | y end,
  bxor = function(x, y) return x ~ y end,
} do
  library[name] = function(...)
    local values = table.pack(...)
    local result = bits(values[1], 1, name)
    for at = 2, values.n do result = apply(result, bits(values[at], at, name)) end
    return signed(result) * 1.0
  end
end

function library.tohex(x, digits)
  digits = digits and signed(bits(digits, 2, "tohex")) or 8
  return string.sub(string.format(digits < 0 and "%08X" or "%08x", bits(x, 1, "tohex")), 9 - math.min(math.abs(digits), 8))
end

host.globals.bit = host.readonly(library)

-- The string library of Lua 5.1. Patterns of scripts go to the host, whose matcher obeys the time limit.
local host = ...
local fail, integer, checked, results, search = host.fail, host.integer, host.string, host.results, host.search
local sub, find, format = string.sub, string.find, string.format
local library = {}

for name in string.gmatch("len lower upper reverse", "%S+") do
  library[name] = function(s) return string[name](checked(s, 1, name)) end
end

function library.sub(s, first, last)
  return sub(checked(s, 1, "sub"), integer(first, 2, "sub"), last and integer(last, 3, "sub"))
end

function library.byte(s, first, last)
  return string.byte(checked(s, 1, "byte"), first and integer(first, 2, "byte"), last and integer(last, 3, "byte"))
end

function library.char(...)
  local codes = table.pack(...)
  for at = 1, codes.n do codes[at] = integer(codes[at], at, "char") end
  return string.char(table.unpack(codes))
end

function library.rep(s, count)
  s, count = checked(s, 1, "rep"), integer(count, 2, "rep")
  -- A gibibyte exceeds the limit of memory, which ends the script. A larger size would be an ordinary error.
  return s == "" and s or string.rep(s, math.min(count, (1 << 30) // #s))
end

local QUOTED = { ['"'] = '\\"', ["\\"] = "\\\\", ["\n"] = "\\\n", ["\r"] = "\\r", ["\0"] = "\\000" }
local CONVERSIONS = { s = checked }
for letter in string.gmatch("cdiouxX", ".") do CONVERSIONS[letter] = integer end
for letter in string.gmatch("eEfgG", ".") do CONVERSIONS[letter] = host.number end

function library.format(...)
  local values, at = { ... }, 1
  return (string.gsub(checked(values[1], 1, "format"), "(%%[-+ #%d.]*(.?))", function(option, letter)
    if option == "%%" then return "%" end
    at = at + 1
    if letter == "q" then return '"' .. string.gsub(checked(values[at], at, "format"), '["\\\n\r\0]', QUOTED) .. '"' end
    local convert = CONVERSIONS[letter] or fail("invalid option '%%%s' to 'format'", letter)
    return format(option, convert(values[at], at, "format"))
  end))
end

local function start_of(s, position, name)
  position = position and integer(position, 3, name) or 1
  return position < 0 and math.max(1, #s + position + 1) or position
end

local function or_nil(first, ...) return first, ... end

-- Without captures, the whole match is one.
local function captures(s, first, last, ...)
  if not first then return nil end
  if ... then return ... end
  return sub(s, first, last)
end

function library.find(s, pattern, position, is_plain)
  s, pattern = checked(s, 1, "find"), checked(pattern, 2, "find")
  return or_nil(results(search(s, pattern, start_of(s, position, "find"), is_plain or not find(pattern, "[$^*+?.([%%-]"))))
end

function library.match(s, pattern, position)
  s = checked(s, 1, "match")
  return captures(s, results(search(s, checked(pattern, 2, "match"), start_of(s, position, "match"), false)))
end

function library.gmatch(s, pattern)
  s, pattern = checked(s, 1, "gmatch"), string.gsub(checked(pattern, 2, "gmatch"), "^%^", "%%^")
  local position = 1
  local function advance(first, last, ...)
    position = first and math.max(first, last) + 1 or math.maxinteger
    return captures(s, first, last, ...)
  end
  return function()
    if position <= #s + 1 then return advance(results(search(s, pattern, position, false))) end
  end
end
library.gfind = library.gmatch

-- Returns a function of the whole match and its captures.
local function replacer_of(replacement)
  if type(replacement) == "function" then return function(_, ...) return replacement(...) end end
  if type(replacement) == "table" then return function(_, key) return replacement[key] end end
  replacement = checked(replacement, 3, "gsub")
  if not find(replacement, "%", 1, true) then return function() return replacement end end
  return function(...)
    local values = { ... }
    return string.gsub(replacement, "%%(.)", function(letter)
      local index = tonumber(letter)
      return index and (values[index + 1] or fail("invalid capture index")) or letter
    end)
  end
end

function library.gsub(s, pattern, replacement, limit)
  s, pattern, limit = checked(s, 1, "gsub"), checked(pattern, 2, "gsub"), limit and integer(limit, 4, "gsub") or math.maxinteger
  if sub(pattern, 1, 1) == "^" then limit = math.min(limit, 1) end
  local replace, pieces, count, copied, position = replacer_of(replacement), {}, 0, 0, 1
  local function take(first, last, ...)
    if not first then return false end
    local whole = sub(s, first, last)
    local value = host.text(replace(whole, captures(s, first, last, ...)) or whole)
    if type(value) ~= "string" then fail("invalid replacement value (a %s)", type(value)) end
    pieces[count + 1] = sub(s, copied + 1, first - 1) .. value
    count, copied, position = count + 1, last, math.max(first, last) + 1
    return position <= #s + 1
  end
  while count < limit and take(results(search(s, pattern, position, false))) do end
  return table.concat(pieces) .. sub(s, copied + 1), count
end

-- Arithmetic on strings, as in ARGV[1] * ARGV[2], must yield floats too.
local function operand(value)
  return host.to_number(value) or fail("attempt to perform arithmetic on a %s value", type(value))
end

debug.setmetatable("", {
  __index = library,
  __add = function(left, right) return operand(left) + operand(right) end,
  __sub = function(left, right) return operand(left) - operand(right) end,
  __mul = function(left, right) return operand(left) * operand(right) end,
  __div = function(left, right) return operand(left) / operand(right) end,
  __mod = function(left, right) return operand(left) % operand(right) end,
  __pow = function(left, right) return operand(left) ^ operand(right) end,
  __unm = function(value) return -operand(value) end,
})

host.globals.string = host.readonly(library)

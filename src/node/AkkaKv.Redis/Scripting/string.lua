-- The string library of Lua 5.1. Patterns of scripts go to the host, whose matcher obeys the time limit.
local host = ...
local fail, integer, checked, search = host.fail, host.integer, host.string, host.search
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

local function unsigned(value, position, name)
  local number = host.number(value, position, name)
  return number >= 2 ^ 64 and 0 or integer(number >= 2 ^ 63 and number - 2 ^ 64 or number, position, name)
end

local CONVERSIONS = { q = checked, s = checked, c = integer, d = integer, i = integer }
for letter in string.gmatch("ouxX", ".") do CONVERSIONS[letter] = unsigned end
for letter in string.gmatch("eEfgG", ".") do CONVERSIONS[letter] = host.number end

-- C ignores these flags, and Lua 5.4 refuses them.
local IGNORED_FLAGS = { s = "[+ #0]", c = "[+ #0]", d = "#", i = "#", u = "[+ #]", o = "[+ ]", x = "[+ ]", X = "[+ ]" }

local function without_ignored_flags(option, letter)
  local flags, width, precision = string.match(option, "^%%([-+ #0]*)(%d?%d?)(.*).$")
  if #flags > 5 then fail("invalid format (repeated flags)") end
  if precision ~= "" and not find(precision, "^%.%d?%d?$") then fail("invalid format (width or precision too long)") end
  return "%" .. string.gsub(flags, IGNORED_FLAGS[letter] or "", "") .. width .. (letter == "c" and "" or precision) .. letter
end

local function before_zero(s) return find(s, "\0", 1, true) and string.match(s, "^[^\0]*") or s end

-- Lua 5.1 passes all but long strings through sprintf, for which a zero byte ends a string.
local function formatted(option, letter, value)
  if letter == "q" then return '"' .. string.gsub(value, '["\\\n\r\0]', QUOTED) .. '"' end
  if #option > 2 then option = without_ignored_flags(option, letter) end
  if letter == "c" then return before_zero(format(option, value)) end
  if letter ~= "s" then return format(option, value) end
  return #value >= 100 and not find(option, ".", 1, true) and value or format(option, before_zero(value))
end

function library.format(...)
  local values, at, pieces = { ... }, 1, {}
  for plain, option, letter in string.gmatch(checked(values[1], 1, "format"), "([^%%]*)(%%?[-+ #%d.]*(.?))") do
    local piece = letter
    if option ~= "" and option ~= "%%" then
      at = at + 1
      local convert = CONVERSIONS[letter] or fail("invalid option '%%%s' to 'format'", letter)
      piece = formatted(option, letter, convert(values[at], at, "format"))
    end
    pieces[#pieces + 1] = plain .. piece
  end
  return table.concat(pieces)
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
  return or_nil(search(s, pattern, start_of(s, position, "find"), is_plain or not find(pattern, "[$^*+?.([%%-]")))
end

function library.match(s, pattern, position)
  s = checked(s, 1, "match")
  return captures(s, search(s, checked(pattern, 2, "match"), start_of(s, position, "match"), false))
end

function library.gmatch(s, pattern)
  s, pattern = checked(s, 1, "gmatch"), string.gsub(checked(pattern, 2, "gmatch"), "^%^", "%%^")
  local position = 1
  local function advance(first, last, ...)
    position = first and math.max(first, last) + 1 or math.maxinteger
    return captures(s, first, last, ...)
  end
  return function()
    if position <= #s + 1 then return advance(search(s, pattern, position, false)) end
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
    local values, pieces = { ... }, {}
    for plain, escape, letter in string.gmatch(replacement, "([^%%]*)(%%?)(.?)") do
      local index = tonumber(letter)
      pieces[#pieces + 1] = plain .. (index and (values[index + 1] or fail("invalid capture index")) or letter == "" and escape or letter)
    end
    return table.concat(pieces)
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
  while count < limit and take(search(s, pattern, position, false)) do end
  return table.concat(pieces) .. sub(s, copied + 1), count
end

-- Arithmetic on strings, as in ARGV[1] * ARGV[2], must yield floats too.
local operand = host.operand

debug.setmetatable("", {
  __index = library,
  __add = function(left, right) return operand(left) + operand(right) end,
  __sub = function(left, right) return operand(left) - operand(right) end,
  __mul = function(left, right) return operand(left) * operand(right) end,
  __div = function(left, right) return operand(left) / operand(right) end,
  __pow = function(left, right) return operand(left) ^ operand(right) end,
  __unm = function(value) return -operand(value) end,
})

host.globals.string = host.readonly(library)

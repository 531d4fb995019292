-- What the other modules share. They run in Lua 5.4 with its real libraries, and give scripts only what they put in host.globals.
--
-- The hook sees only instructions of Lua. So scripts get no function of C whose time is more than linear in the memory that it uses.
-- Methods of strings are those of the scripts; modules call string.sub(s), never s:sub().
local host = ...
local format, mathtype, modf, tointeger = string.format, math.type, math.modf, math.tointeger

local FRAMES_SEARCHED_MAX = 20

io, os, package, require, dofile, loadfile = nil

host.globals = {}

-- The tables behind the read-only views.
host.contents = {}

-- All that a script can change. Each run has a new one.
host.state = {}

function host.line()
  for level = 2, FRAMES_SEARCHED_MAX do
    local frame = debug.getinfo(level, "Sl")
    if frame and frame.source == "@user_script" then return frame.currentline end
  end
  return 1
end

local function fail(message, ...)
  error(format("user_script:%d: " .. message, host.line(), ...), 0)
end
host.fail = fail

-- Takes the results of a host function.
function host.results(ok, ...)
  if not ok then fail("%s", ...) end
  return ...
end

local check = host.check
local function require_limits()
  if not check() then error("the script was stopped", 0) end
end
host.require_limits = require_limits

function host.limit(thread)
  debug.sethook(thread, require_limits, "", host.instructions_per_check)
  return thread
end

local function text(value)
  if mathtype(value) then return format("%.14g", value) end
  return value
end
host.text = text

local function bad_type(value, position, name, expected)
  fail("bad argument #%d to '%s' (%s expected, got %s)", position, name, expected, type(value))
end

function host.string(value, position, name)
  if type(value) == "string" then return value end
  return mathtype(value) and text(value) or bad_type(value, position, name, "string")
end

-- The table itself, or the contents of a view. Only for reading.
function host.table(value, position, name)
  return type(value) == "table" and (host.contents[value] or value) or bad_type(value, position, name, "table")
end

function host.writable(value, position, name)
  if host.contents[value] then error("Attempt to modify a readonly table", 0) end
  return host.table(value, position, name)
end

local NAMED_NUMBERS = { inf = math.huge, infinity = math.huge, nan = -(0 / 0) }

-- Always a float. As strtod, it reads "inf", which is a score.
local function to_number(value)
  local number = tonumber(value)
  if number then return number * 1.0 end
  if type(value) ~= "string" or #value > 16 then return nil end
  local sign, word = string.match(string.lower(value), "^%s*([+-]?)(%a+)%s*$")
  number = NAMED_NUMBERS[word]
  return number and (sign == "-" and -number or number)
end
host.to_number = to_number

function host.number(value, position, name)
  return to_number(value) or bad_type(value, position, name, "number")
end

-- Lua 5.1 truncates where Lua 5.4 refuses a fraction.
function host.integer(value, position, name)
  return tointeger(value) or tointeger((modf(host.number(value, position, name)))) or math.mininteger
end

local function refuse_write()
  fail("Attempt to modify a readonly table")
end

-- The next script on this interpreter may belong to another user.
function host.readonly(contents)
  local view = setmetatable({}, { __index = contents, __newindex = refuse_write })
  host.contents[view] = contents
  return view
end

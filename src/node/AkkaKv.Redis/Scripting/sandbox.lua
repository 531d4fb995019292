-- What the other modules share. They run in Lua 5.4 with its real libraries, and give scripts only what they put in host.globals.
--
-- The hook sees only instructions of Lua. So scripts get no function of C whose time is more than linear in the memory that it uses.
-- It stops a script by a yield. So no function of C, except pcall, may call a script's function or metamethod.
-- Methods of strings are those of the scripts; modules call string.sub(s), never s:sub().
local host = ...
local format, mathtype, modf, tointeger = string.format, math.type, math.modf, math.tointeger
local type, text, to_number = type, host.text, host.to_number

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

-- A host function that fails puts its error here, and Lua closes this table when that function has returned.
debug.getregistry().pending_error = setmetatable({ false }, {
  __close = function(pending)
    local cause = pending[1]
    pending[1] = false
    if type(cause) == "table" then error(cause) end
    fail("%s", cause)
  end,
})

-- A host function returns AGAIN when it needs the reply of a command, or another thread. The host resumes the run when it has that.
local AGAIN, yield = host.again, coroutine.yield

for name in string.gmatch("call call_unread try_call sorted_keys encode_json decode_json encode_message_pack", "%S+") do
  local attempt = host[name]
  host[name] = function(...)
    local result = attempt(...)
    if result ~= AGAIN then return result end
    yield()
    return attempt(...)
  end
end

-- The same for those with several results. They have at most four arguments.
for name in string.gmatch("search translate decode_message_pack", "%S+") do
  local attempt = host[name]
  local function results(a, b, c, d, ...)
    if ... ~= AGAIN then return ... end
    yield()
    return attempt(a, b, c, d)
  end
  host[name] = function(a, b, c, d) return results(a, b, c, d, attempt(a, b, c, d)) end
end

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

function host.number(value, position, name)
  return to_number(value) or bad_type(value, position, name, "number")
end

-- Lua 5.1 truncates where Lua 5.4 refuses a fraction.
function host.integer(value, position, name)
  return mathtype(value) and tointeger(value) or tointeger((modf(host.number(value, position, name)))) or math.mininteger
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

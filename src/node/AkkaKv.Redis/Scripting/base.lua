-- The basic functions and the coroutines of Lua 5.1.
local host = ...
local globals, fail, integer, text = host.globals, host.fail, host.integer, host.text

local environment = host.readonly(setmetatable(globals, {
  __index = function(_, name) fail("Script attempted to access nonexistent global variable '%s'", name) end,
}))

globals._G, globals._VERSION, globals._TEXT = environment, "Lua 5.1", text
globals.error, globals.rawequal, globals.type, globals.tonumber = error, rawequal, type, host.to_number

function globals.assert(...)
  local holds, message = ...
  if not holds then fail("%s", text(message) or "assertion failed!") end
  return ...
end

function globals.rawget(list, key) return rawget(host.table(list, 1, "rawget"), key) end
function globals.rawset(list, key, value) return rawset(host.writable(list, 1, "rawset"), key, value) end
function globals.select(index, ...) return select(index == "#" and index or integer(index, 1, "select"), ...) end
function globals.gcinfo() return collectgarbage("count") // 1 end

local function next_raw(list, index)
  local value = rawget(list, index + 1)
  if value ~= nil then return index + 1, value end
end

function globals.ipairs(list)
  if getmetatable(host.table(list, 1, "ipairs")) then return next_raw, list, 0 end
  return ipairs(list)
end

-- The settings of the collector would outlast the run.
function globals.collectgarbage(option)
  host.require_limits()
  if option == nil or option == "collect" or option == "count" then return collectgarbage(option) end
  return 0
end

function host.load(source, name)
  local translated, message = host.translate(source)
  if not translated then return nil, message end
  return load(translated, name, "t", environment)
end

function globals.loadstring(source)
  return host.load(host.string(source, 1, "loadstring"), "=loadstring")
end

-- A script cannot catch the error of a limit.
local function caught(ok, ...)
  if not ok then host.require_limits() end
  return ok, ...
end

local function handled(handler, ok, ...)
  if caught(ok) then return ok, ... end
  return false, (select(2, caught(pcall(handler, (...)))))
end

local function message_of(failure)
  return type(failure) == "table" and rawget(failure, "err") or failure
end

function globals.pcall(...) return handled(message_of, pcall(...)) end

-- The real xpcall would run the handler where the hook cannot yield.
function globals.xpcall(action, handler) return handled(handler, pcall(action)) end

-- A yield without this mark is for the host, and passes through all coroutines of the script.
local OF_SCRIPT = {}
local created = setmetatable({}, { __mode = "k" })

local function create(action)
  local thread = host.limit(coroutine.create(action))
  created[thread] = true
  return thread
end

local function resumed(thread, ok, ...)
  if not ok or coroutine.status(thread) == "dead" then return caught(ok, ...) end
  if ... == OF_SCRIPT then return ok, select(2, ...) end
  coroutine.yield()
  return resumed(thread, coroutine.resume(thread))
end

local function resume(thread, ...) return resumed(thread, coroutine.resume(thread, ...)) end

local function running()
  local thread = coroutine.running()
  return created[thread] and thread
end

local function raised(ok, ...)
  if not ok then error(..., 0) end
  return ...
end

globals.coroutine = host.readonly({
  create = create,
  resume = resume,
  status = coroutine.status,
  running = running,
  yield = function(...)
    if not running() then error("attempt to yield across metamethod/C-call boundary", 0) end
    return coroutine.yield(OF_SCRIPT, ...)
  end,
  wrap = function(action)
    local thread = create(action)
    return function(...) return raised(resume(thread, ...)) end
  end,
})

-- A script's metatable is never installed: no hook stops __gc, and __mode can make one collection quadratic. A substitute forwards the
-- events that tables have in Lua 5.1.
local forwarders = {}
local substitutes = setmetatable({}, { __mode = "kv" })

local function metatable_of(value)
  local substitute = type(value) == "table" and getmetatable(value)
  return substitute and substitute.original or nil
end

local function handler_of(value, event)
  local metatable = metatable_of(value)
  return metatable and rawget(metatable, event)
end

function forwarders.__index(list, key)
  local handler = handler_of(list, "__index")
  if type(handler) == "function" then return handler(list, key) end
  return handler and handler[key]
end

function forwarders.__newindex(list, key, value)
  local handler = handler_of(list, "__newindex") or rawset
  if type(handler) == "function" then handler(list, key, value) else handler[key] = value end
end

function forwarders.__call(list, ...)
  return (handler_of(list, "__call") or fail("attempt to call a table value"))(list, ...)
end

function globals.tostring(value)
  local handler = type(value) == "table" and handler_of(value, "__tostring")
  return tostring(text(handler and handler(value) or value))
end

function forwarders.__eq(left, right)
  local handler = handler_of(left, "__eq")
  return handler and rawequal(handler, handler_of(right, "__eq")) and handler(left, right)
end

function forwarders.__le(left, right)
  local handler = handler_of(left, "__le")
  if handler then return handler(left, right) end
  return not (right < left)
end

for event in string.gmatch("__add __sub __mul __div __pow __unm __concat __lt", "%S+") do
  forwarders[event] = function(left, right)
    return (handler_of(left, event) or handler_of(right, event) or fail("attempt to use a table without %s", event))(left, right)
  end
end

function host.operand(value)
  return host.to_number(value) or fail("attempt to perform arithmetic on a %s value", type(value))
end

local mathtype = math.type

function globals._MOD(left, right)
  if not (mathtype(left) and mathtype(right)) then
    local handler = handler_of(left, "__mod") or handler_of(right, "__mod")
    if handler then return handler(left, right) end
    left, right = host.operand(left), host.operand(right)
  end
  return left - left / right // 1 * right
end

function globals.getmetatable(value)
  return handler_of(value, "__metatable") or metatable_of(value)
end

function globals.setmetatable(list, metatable)
  host.writable(list, 1, "setmetatable")
  if handler_of(list, "__metatable") ~= nil then fail("cannot change a protected metatable") end
  local substitute = substitutes[metatable]
  if metatable ~= nil and not substitute then
    host.table(metatable, 2, "setmetatable")
    substitute = { original = metatable }
    for event, forward in next, forwarders do substitute[event] = forward end
    substitutes[metatable] = substitute
  end
  return setmetatable(list, substitute)
end

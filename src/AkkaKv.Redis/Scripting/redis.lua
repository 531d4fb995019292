-- The table "redis", and the two functions that the host calls.
local host = ...
local globals = host.globals

local library = {
  LOG_DEBUG = 0, LOG_VERBOSE = 1, LOG_NOTICE = 2, LOG_WARNING = 3,
  REPL_NONE = 0, REPL_AOF = 1, REPL_SLAVE = 2, REPL_REPLICA = 2, REPL_ALL = 3,
  REDIS_VERSION = "7.0.0", REDIS_VERSION_NUM = 0x070000,
}

local function failure(message) return { err = "ERR " .. message } end

local function try_call(call, ...)
  local ok, reply = call(host.state.resp, ...)
  if ok then return reply end
  host.require_limits()
  return failure(reply)
end

function library.pcall(...) return try_call(host.call, ...) end

local function raising(call)
  return function(...)
    local reply = try_call(call, ...)
    if type(reply) == "table" and reply.err then error(reply) end
    return reply
  end
end
library.call = raising(host.call)

-- The translator passes it the function of a call whose result is dropped.
local call_unread = raising(host.call_unread)
function globals._UNREAD(callee) return rawequal(callee, library.call) and call_unread or callee end

function library.error_reply(message)
  if type(message) ~= "string" then return failure("wrong number or type of arguments") end
  message = string.match(message, "^%-?(.*)")
  return string.find(message, " ", 1, true) and { err = message } or failure(message)
end

function library.status_reply(message)
  return type(message) == "string" and { ok = message } or failure("wrong number or type of arguments")
end

function library.sha1hex(...)
  if select("#", ...) ~= 1 then error(failure("wrong number of arguments")) end
  return host.results(host.sha1(host.text(...)))
end

function library.setresp(version)
  version = tonumber(version)
  if version ~= 2 and version ~= 3 then error(failure("RESP version must be 2 or 3.")) end
  host.state.resp = version
end

function library.acl_check_cmd(...)
  local ok, result = host.allows(...)
  if not ok then error(failure(result)) end
  return result
end

-- All effects are always replicated. The node's log is for operators, and holds no data of clients.
function library.replicate_commands() return true end
function library.set_repl() end
function library.log() end
function library.debug() end
function library.breakpoint() return false end

globals.redis = host.readonly(library)
globals.server = globals.redis

local compiled = {}

function host.compile(sha, source)
  local script, message = host.load(source, "@user_script")
  compiled[sha] = script
  return script and { ok = "OK" } or failure("Error compiling script (new function): " .. message)
end

-- It may run inside the hook, where no hook stops it. So it calls nothing of the script.
local function describe(cause)
  local message = host.text(cause)
  if type(cause) == "table" then
    message = rawget(cause, "err")
  else
    message = "ERR " .. tostring(message)
  end
  if type(message) ~= "string" then message = "ERR unknown error" end
  return { err = string.format("%s script: %s, on @user_script:%d.", message, host.state.sha, host.line()) }
end

function host.run(sha, keys, arguments)
  local state = { sha = sha, resp = 2 }
  host.state, globals.KEYS, globals.ARGV = state, keys, arguments
  local ok, reply = xpcall(compiled[sha], describe)
  host.state, globals.KEYS, globals.ARGV = nil
  if not ok and type(reply) ~= "table" then error(reply, 0) end
  return reply, state.resp
end

host.limit(coroutine.running())

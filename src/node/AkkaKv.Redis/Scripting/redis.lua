-- The table "redis", and the functions that the host calls.
local host = ...
local globals = host.globals

local library = {
  LOG_DEBUG = 0, LOG_VERBOSE = 1, LOG_NOTICE = 2, LOG_WARNING = 3,
  REPL_NONE = 0, REPL_AOF = 1, REPL_SLAVE = 2, REPL_REPLICA = 2, REPL_ALL = 3,
  REDIS_VERSION = "7.0.0", REDIS_VERSION_NUM = 0x070000,
}

local function failure(message) return { err = "ERR " .. message } end

local call, call_unread = host.call, host.call_unread
library.call, library.pcall, library.acl_check_cmd = call, host.try_call, host.allows

-- The translator passes it the function of a call whose result is dropped.
function globals._UNREAD(callee) return callee == call and call_unread or callee end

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
  return host.sha1(host.text(...))
end

function library.setresp(version)
  version = tonumber(version)
  if version ~= 2 and version ~= 3 then error(failure("RESP version must be 2 or 3.")) end
  host.choose_resp(version == 3)
end

-- All effects are always replicated. The node's log is for operators, and holds no data of clients.
function library.replicate_commands() return true end
function library.set_repl() end
function library.log() end
function library.debug() end
function library.breakpoint() return false end

globals.redis = host.readonly(library)
globals.server = globals.redis

-- By the numbers that the host gives the scripts.
local scripts, hashes, running = {}, {}, nil

-- Returns the bytecode, or an error reply.
function host.compile(number, sha, source)
  local script, message = host.load(source, "@user_script")
  scripts[number], hashes[number] = script, sha
  return script and string.dump(script) or failure("Error compiling script (new function): " .. message)
end

function host.load_compiled(number, sha, bytecode)
  scripts[number], hashes[number] = assert(load(bytecode, "@user_script", "b", globals._G)), sha
end

-- The hook cannot yield in a handler of errors. So it calls nothing of the script.
local function describe(cause)
  local message = host.text(cause)
  if type(cause) == "table" then
    message = rawget(cause, "err")
  else
    message = "ERR " .. tostring(message)
  end
  if type(message) ~= "string" then message = "ERR unknown error" end
  return { err = string.format("%s script: %s, on @user_script:%d.", message, hashes[running], host.line()) }
end

debug.getregistry().run = function(number, keys, arguments)
  running, host.state, globals.KEYS, globals.ARGV = number, {}, keys, arguments
  local ok, reply = xpcall(scripts[number], describe)
  host.state, globals.KEYS, globals.ARGV = nil
  if not ok and type(reply) ~= "table" then error(reply, 0) end
  return reply
end

-- The interface of Lua CJSON 2.1. Its settings last for one run.
local host = ...
local checked, encode, decode = host.string, host.encode_json, host.decode_json

local DEFAULTS = {
  encode_max_depth = { 1000 },
  decode_max_depth = { 1000 },
  encode_number_precision = { 14 },
  encode_invalid_numbers = { false },
  decode_invalid_numbers = { true },
  encode_keep_buffer = { true },
  encode_sparse_array = { false, 2, 10 },
}
local INHERITS_DEFAULTS = { __index = DEFAULTS }

local function configure(owner, name, ...)
  owner.cjson = owner.cjson or setmetatable({}, INHERITS_DEFAULTS)
  local values = { table.unpack(owner.cjson[name]) }
  for at, old in ipairs(values) do
    local new = select(at, ...)
    if new ~= nil then values[at] = math.type(old) and host.integer(new, at, name) or new ~= "off" and new end
  end
  owner.cjson[name] = values
  return table.unpack(values)
end

-- The owner keeps the changed settings. Without one, the run does.
local function new_library(owner)
  local library = { null = host.null, _NAME = "cjson", _VERSION = "2.1.0" }

  for name in next, DEFAULTS do
    library[name] = function(...) return configure(owner or host.state, name, ...) end
  end

  function library.new() return new_library({}) end

  function library.encode(value)
    local settings = (owner or host.state).cjson or DEFAULTS
    local sparse = settings.encode_sparse_array
    return encode(value, settings.encode_max_depth[1], settings.encode_number_precision[1], settings.encode_invalid_numbers[1],
      sparse[1], sparse[2], sparse[3])
  end

  function library.decode(json)
    local settings = (owner or host.state).cjson or DEFAULTS
    return decode(checked(json, 1, "decode"), settings.decode_max_depth[1], settings.decode_invalid_numbers[1])
  end

  return library
end

host.globals.cjson = host.readonly(new_library())

-- The interface of Lua CJSON 2.1. Its settings last for one run.
local host = ...
local fail = host.fail
local find, format, match, sub = string.find, string.format, string.match, string.sub
local null = host.null
local library = { null = null, _NAME = "cjson", _VERSION = "2.1.0" }

local DEFAULTS = {
  encode_max_depth = { 1000 },
  decode_max_depth = { 1000 },
  encode_number_precision = { 14 },
  encode_invalid_numbers = { false },
  decode_invalid_numbers = { true },
  encode_keep_buffer = { true },
  encode_sparse_array = { false, 2, 10 },
}

local function setting(name) return table.unpack(host.state[name] or DEFAULTS[name]) end

for name in next, DEFAULTS do
  library[name] = function(...)
    local values = { setting(name) }
    for at, old in ipairs(values) do
      local new = select(at, ...)
      if new ~= nil then values[at] = math.type(old) and host.integer(new, at, name) or new ~= "off" and new end
    end
    host.state[name] = values
    return setting(name)
  end
end

local UNESCAPED = { ['"'] = '"', ["\\"] = "\\", ["/"] = "/", b = "\b", f = "\f", n = "\n", r = "\r", t = "\t" }
local ESCAPED = { ["\127"] = "\\u007f" }
for code = 0, 31 do ESCAPED[string.char(code)] = format("\\u%04x", code) end
for letter, character in next, UNESCAPED do ESCAPED[character] = "\\" .. letter end

local function quoted(text) return '"' .. string.gsub(text, '[\0-\31"\\/\127]', ESCAPED) .. '"' end

local function numeral(number)
  if number - number ~= 0 then
    local rule = setting("encode_invalid_numbers") or fail("Cannot serialise number: must not be NaN or Inf")
    if rule == "null" then return rule end
  end
  return format("%." .. setting("encode_number_precision") .. "g", number)
end

-- 0 for a table that becomes an object.
local function array_length(list)
  local count, largest = 0, 0
  for key in next, list do
    if math.type(key) ~= "integer" or key < 1 then return 0 end
    count, largest = count + 1, key > largest and key or largest
  end
  local converts, ratio, safe = setting("encode_sparse_array")
  if ratio > 0 and largest > count * ratio and largest > safe then
    return converts and 0 or fail("Cannot serialise table: excessively sparse array")
  end
  return largest
end

local function encode(value, depth)
  local kind = type(value)
  if kind == "string" then return quoted(value) end
  if kind == "number" then return numeral(value) end
  if kind == "boolean" then return tostring(value) end
  if value == nil or value == null then return "null" end
  if kind ~= "table" then fail("Cannot serialise %s: type not supported", kind) end
  if depth > setting("encode_max_depth") then fail("Cannot serialise, excessive nesting (%d)", depth) end
  local items = {}
  for at = 1, array_length(value) do items[at] = encode(rawget(value, at), depth + 1) end
  if items[1] then return "[" .. table.concat(items, ",") .. "]" end
  for key, item in next, value do
    local name = math.type(key) and numeral(key) or key
    if type(name) ~= "string" then fail("Cannot serialise %s: table key must be a number or string", type(key)) end
    items[#items + 1] = quoted(name) .. ":" .. encode(item, depth + 1)
  end
  return "{" .. table.concat(items, ",") .. "}"
end

function library.encode(value) return encode(value, 1) end

-- The readers return a kind of token, its value, and the position after it. The kind of a malformed token is its fault.
local PUNCTUATION = {
  ["{"] = "T_OBJ_BEGIN", ["}"] = "T_OBJ_END", ["["] = "T_ARR_BEGIN", ["]"] = "T_ARR_END",
  [":"] = "T_COLON", [","] = "T_COMMA", [""] = "T_END",
}
local SCALARS = { T_STRING = true, T_NUMBER = true, T_BOOLEAN = true, T_NULL = true }

local function read_escape(json, at)
  local digits = match(json, "^\\u(%x%x%x%x)", at)
  if not digits then return UNESCAPED[sub(json, at + 1, at + 1)], at + 2 end
  local code = tonumber(digits, 16)
  if code & 0xF800 ~= 0xD800 then return utf8.char(code), at + 6 end
  local low = code < 0xDC00 and match(json, "^\\u([dD][c-fC-F]%x%x)", at + 6)
  return low and utf8.char(0x10000 + ((code & 0x3FF) << 10) + (tonumber(low, 16) & 0x3FF)), at + 12
end

local function read_string(json, at)
  local pieces
  while true do
    local plain, stop, character = match(json, '^([^"\\]*)()(.?)', at)
    if character == '"' then return "T_STRING", pieces and table.concat(pieces) .. plain or plain, stop + 1 end
    if character == "" then return "unexpected end of string" end
    character, at = read_escape(json, stop)
    if not character then return "invalid escape code" end
    pieces = pieces or {}
    pieces[#pieces + 1] = plain .. character
  end
end

local function read_word(json, at)
  local word, after = match(json, "^([%w.+-]*)()", at)
  if word == "null" then return "T_NULL", null, after end
  if word == "true" or word == "false" then return "T_BOOLEAN", word == "true", after end
  local number = host.to_number(word)
  local is_allowed = setting("decode_invalid_numbers") or find(word, "^-?%d") and not find(word, "^-?0[%dxX]")
  return number and is_allowed and "T_NUMBER" or "invalid token", number, after
end

function library.decode(json)
  json = host.string(json, 1, "decode")
  local after, start, kind, value = 1, nil, nil, nil

  local function advance()
    local first
    start, first = match(json, "^[ \t\r\n]*()(.?)", after)
    kind, after = PUNCTUATION[first], start + 1
    if first == '"' then
      kind, value, after = read_string(json, after)
    elseif not kind then
      kind, value, after = read_word(json, start)
    end
  end

  local function take(is_expected, description)
    if not is_expected then fail("Expected %s but found %s at character %d", description, kind, start) end
    local taken = value
    if kind ~= "T_END" then advance() end
    return taken
  end

  local function read(depth)
    local is_object = kind == "T_OBJ_BEGIN"
    if not is_object and kind ~= "T_ARR_BEGIN" then return take(SCALARS[kind], "value") end
    if depth > setting("decode_max_depth") then fail("Found too many nested data structures (%d) at character %d", depth, start) end
    local items, count, closer = {}, 0, is_object and "T_OBJ_END" or "T_ARR_END"
    advance()
    while kind ~= closer do
      if count > 0 then take(kind == "T_COMMA", is_object and "comma or object end" or "comma or array end") end
      count = count + 1
      local key = is_object and take(kind == "T_STRING", "object key string") or count
      if is_object then take(kind == "T_COLON", "colon") end
      items[key] = read(depth + 1)
    end
    advance()
    return items
  end

  advance()
  local result = read(1)
  take(kind == "T_END", "the end")
  return result
end

host.globals.cjson = host.readonly(library)

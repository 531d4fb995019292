-- The interface of lua-cmsgpack: MessagePack without extension types.
local host = ...
local fail, pack = host.fail, string.pack
local library = {}

-- Deeper tables are packed as nil, so a cycle ends.
local DEPTH_MAX = 16

local function packed_number(number)
  local whole = math.tointeger(number)
  if not whole then
    return string.unpack("f", pack("f", number)) == number and pack(">Bf", 0xCA, number) or pack(">Bd", 0xCB, number)
  end
  if whole >= -32 and whole < 128 then return pack("b", whole) end
  for power = 0, 3 do
    local bytes = 1 << power
    if whole >= 0 and whole >> 8 * bytes == 0 then return pack(">BI" .. bytes, 0xCC + power, whole) end
    if whole < 0 and ~whole >> 8 * bytes - 1 == 0 then return pack(">Bi" .. bytes, 0xD0 + power, whole) end
  end
end

local function header(length, short_code, short_limit, long_code)
  if length < short_limit then return pack("B", short_code + length) end
  return length < 0x10000 and pack(">BI2", long_code, length) or pack(">BI4", long_code + 1, length)
end

local function is_array(list)
  local count, largest = 0, 0
  for key in next, list do
    if math.type(key) ~= "integer" or key < 1 then return false end
    count, largest = count + 1, key > largest and key or largest
  end
  return count == largest
end

local function packed(value, depth)
  local kind = type(value)
  if kind == "string" then
    return (#value >= 32 and #value < 256 and pack("BB", 0xD9, #value) or header(#value, 0xA0, 32, 0xDA)) .. value
  end
  if kind == "number" then return packed_number(value) end
  if kind == "boolean" then return value and "\xC3" or "\xC2" end
  if kind ~= "table" or depth == DEPTH_MAX then return "\xC0" end
  local items = {}
  if is_array(value) then
    for at = 1, #value do items[at] = packed(value[at], depth + 1) end
    return header(#items, 0x90, 16, 0xDC) .. table.concat(items)
  end
  for key, item in next, value do items[#items + 1] = packed(key, depth + 1) .. packed(item, depth + 1) end
  return header(#items, 0x80, 16, 0xDE) .. table.concat(items)
end

function library.pack(...)
  local values = table.pack(...)
  if values.n == 0 then fail("bad argument #0 to 'pack' (MessagePack pack needs input.)") end
  for at = 1, values.n do values[at] = packed(values[at], 0) end
  return table.concat(values)
end

-- The readers take the number that follows the type code, and return a value and the position after it.
local read

local function read_number(_, at, number) return number * 1.0, at end
local function read_unsigned(_, at, number) return number + (number < 0 and 2 ^ 64 or 0.0), at end

local function require_bytes(data, at, count)
  if at + count - 1 > #data then fail("Missing bytes in input.") end
end

local function read_string(data, at, length)
  require_bytes(data, at, length)
  return string.sub(data, at, at + length - 1), at + length
end

local function read_array(data, at, count)
  local items = {}
  for index = 1, count do items[index], at = read(data, at) end
  return items, at
end

local function read_map(data, at, count)
  local items = {}
  for _ = 1, count do
    local key, after = read(data, at)
    items[key], at = read(data, after)
  end
  return items, at
end

local TYPES = {
  [0xC4] = { ">I1", read_string }, [0xC5] = { ">I2", read_string }, [0xC6] = { ">I4", read_string },
  [0xCA] = { ">f", read_number }, [0xCB] = { ">d", read_number },
  [0xCC] = { ">I1", read_number }, [0xCD] = { ">I2", read_number }, [0xCE] = { ">I4", read_number }, [0xCF] = { ">I8", read_unsigned },
  [0xD0] = { ">i1", read_number }, [0xD1] = { ">i2", read_number }, [0xD2] = { ">i4", read_number }, [0xD3] = { ">i8", read_number },
  [0xD9] = { ">I1", read_string }, [0xDA] = { ">I2", read_string }, [0xDB] = { ">I4", read_string },
  [0xDC] = { ">I2", read_array }, [0xDD] = { ">I4", read_array }, [0xDE] = { ">I2", read_map }, [0xDF] = { ">I4", read_map },
}

function read(data, at)
  local code = string.byte(data, at) or require_bytes(data, at, 1)
  at = at + 1
  if code < 0x80 then return code * 1.0, at end
  if code < 0x90 then return read_map(data, at, code - 0x80) end
  if code < 0xA0 then return read_array(data, at, code - 0x90) end
  if code < 0xC0 then return read_string(data, at, code - 0xA0) end
  if code >= 0xE0 then return code - 256.0, at end
  if code == 0xC0 then return nil, at end
  if code == 0xC2 or code == 0xC3 then return code == 0xC3, at end
  local layout, reader = table.unpack(TYPES[code] or fail("Bad data format in input."))
  require_bytes(data, at, string.packsize(layout))
  local number, after = string.unpack(layout, data, at)
  return reader(data, after, number)
end

-- Returns the offset of the rest, or -1 at the end, and then the values.
function library.unpack_limit(data, limit, offset)
  data, limit, offset = host.string(data, 1, "unpack"), host.integer(limit, 2, "unpack"), host.integer(offset or 0, 3, "unpack")
  if offset < 0 or limit < 0 then fail("Invalid request to unpack with offset of %d and limit of %d.", offset, limit) end
  if offset > #data then fail("Start offset %d greater than input length %d.", offset, #data) end
  local values, count, at = {}, 0, offset + 1
  while at <= #data and count < limit do
    count = count + 1
    values[count], at = read(data, at)
  end
  return at > #data and -1 or at - 1, table.unpack(values, 1, count)
end

function library.unpack_one(data, offset) return library.unpack_limit(data, 1, offset) end
function library.unpack(data) return select(2, library.unpack_limit(data, math.maxinteger)) end

host.globals.cmsgpack = host.readonly(library)

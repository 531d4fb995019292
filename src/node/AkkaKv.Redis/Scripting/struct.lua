-- The interface of the library "struct", with the sizes of a 64-bit system.
local host = ...
local fail = host.fail
local library = {}

local SIZES = { b = 1, B = 1, h = 2, H = 2, i = 4, I = 4, l = 8, L = 8, T = 8, f = 4, d = 8, x = 1, c = 1, s = 0 }
local INTEGER_BYTES_MAX = 16

-- Calls visit(letter, size, byte order, offset) for each field. It returns the bytes that the field takes.
local function each_field(layout, name, offset, visit)
  local order, alignment_max = "<", 1
  for letter, digits in string.gmatch(host.string(layout, 1, name), "(.)(%d*)") do
    local size = digits ~= "" and (#digits < 10 and tonumber(digits) or fail("integral size overflow"))
    if size and not string.find("!iIc", letter, 1, true) then letter = digits end
    if letter == "<" or letter == ">" then
      order = letter
    elseif letter == "!" then
      alignment_max = size or 8
      if alignment_max == 0 or alignment_max & (alignment_max - 1) ~= 0 then fail("alignment %d is not a power of 2", alignment_max) end
    elseif letter ~= " " then
      if not SIZES[letter] then fail("bad argument #1 to '%s' (invalid format option '%s')", name, letter) end
      size = size or SIZES[letter]
      if letter ~= "c" and size > 0 then
        if size > INTEGER_BYTES_MAX then fail("integral size %d is larger than limit of %d", size, INTEGER_BYTES_MAX) end
        offset = offset + -offset % math.min(size, alignment_max)
      end
      offset = offset + visit(letter, size, order, offset)
    end
  end
  return offset
end

local function packed(value, position, letter, size, order)
  if letter == "s" then return host.string(value, position, "pack") .. "\0" end
  if letter == "c" then
    value = host.string(value, position, "pack")
    if #value < size then fail("bad argument #%d to 'pack' (string too short)", position + 1) end
    return size == 0 and value or string.sub(value, 1, size)
  end
  value = host.number(value, position, "pack")
  if letter == "f" or letter == "d" then return string.pack(order .. letter, value) end
  local whole = host.integer(value >= 2 ^ 63 and value - 2 ^ 64 or value, position, "pack")
  return string.pack(order .. "I" .. size, whole & ((1 << 8 * size) - 1))
end

function library.pack(...)
  local values, position, pieces, length = { ... }, 1, {}, 0
  each_field(values[1], "pack", 0, function(letter, size, order, offset)
    local bytes = "\0"
    if letter ~= "x" then
      position = position + 1
      bytes = packed(values[position], position, letter, size, order)
    end
    pieces[#pieces + 1] = string.rep("\0", offset - length) .. bytes
    length = offset + #bytes
    return #bytes
  end)
  return table.concat(pieces)
end

local function unpacked(data, position, letter, size, order)
  if letter == "s" or letter == "c" then return string.sub(data, position, position + size - (letter == "s" and 2 or 1)) end
  if letter == "f" or letter == "d" then return string.unpack(order .. letter, data, position) end
  local is_signed = letter == string.lower(letter)
  local whole = string.unpack(order .. (is_signed and "i" or "I") .. size, data, position)
  return whole + ((is_signed or whole >= 0) and 0.0 or 2 ^ 64)
end

function library.unpack(layout, data, start)
  data, start = host.string(data, 2, "unpack"), start and host.integer(start, 3, "unpack") or 1
  if start < 1 then fail("bad argument #3 to 'unpack' (offset must be 1 or greater)") end
  local values = {}
  local length = each_field(layout, "unpack", start - 1, function(letter, size, order, offset)
    if letter == "s" then
      size = (string.find(data, "\0", offset + 1, true) or fail("unfinished string in data")) - offset
    elseif letter == "c" and size == 0 then
      size = host.integer(host.to_number(table.remove(values)) or fail("format 'c0' needs a previous size"), 2, "unpack")
    end
    if size < 0 or size > #data - offset then fail("bad argument #2 to 'unpack' (data string too short)") end
    if letter ~= "x" then values[#values + 1] = unpacked(data, offset + 1, letter, size, order) end
    return size
  end)
  values[#values + 1] = length + 1
  return table.unpack(values)
end

function library.size(layout)
  return each_field(layout, "size", 0, function(letter, size)
    return size > 0 and size or fail("bad argument #1 to 'size' (option '%s' has no fixed size)", letter == "c" and "c0" or letter)
  end)
end

host.globals.struct = host.readonly(library)

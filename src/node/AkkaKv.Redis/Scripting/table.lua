-- The table library of Lua 5.1. A sparse table can have a length of 2^62, so no loop of C may rely on a length.
local host = ...
local integer, readable, writable = host.integer, host.table, host.writable
local library = {}

local MOVED_BY_C_MAX = 1 << 20

-- As in Redis. Some programs search for this limit, and choose the size of their commands by it.
local UNPACKED_MAX = 8000

local function shift(list, first, last, by)
  if first > 0 and last < MOVED_BY_C_MAX and not getmetatable(list) then
    table.move(list, first, last, first + by)
    return
  end
  if by > 0 then first, last = last, first end
  for at = first, last, -by do rawset(list, at + by, rawget(list, at)) end
end

function library.insert(list, ...)
  local length, count, position, value = #writable(list, 1, "insert"), select("#", ...), ...
  if count == 1 then
    position, value = length + 1, position
  elseif count == 2 then
    position = integer(position, 2, "insert")
    shift(list, position, length, 1)
  else
    host.fail("wrong number of arguments to 'insert'")
  end
  rawset(list, position, value)
end

function library.remove(list, position)
  local length = #writable(list, 1, "remove")
  position = position and integer(position, 2, "remove") or length
  if position < 1 or position > length then return end
  local value = rawget(list, position)
  shift(list, position + 1, length, -1)
  rawset(list, length, nil)
  return value
end

function library.concat(list, separator, first, last)
  local texts, length = {}, #readable(list, 1, "concat")
  for at = first and integer(first, 3, "concat") or 1, last and integer(last, 4, "concat") or length do
    local value = host.text(rawget(list, at))
    if type(value) ~= "string" then host.fail("invalid value (%s) at index %d in table for 'concat'", type(value), at) end
    texts[#texts + 1] = value
  end
  return table.concat(texts, separator and host.string(separator, 2, "concat"))
end

local function is_less(left, right) return left < right end

local function partition(list, low, high, middle, precedes)
  local pivot, left, right = list[middle], low, high - 1
  list[middle], list[right] = list[right], pivot
  while true do
    repeat left = left + 1 until not precedes(list[left], pivot) or left > high and host.fail("invalid order function for sorting")
    repeat right = right - 1 until not precedes(pivot, list[right]) or right < low and host.fail("invalid order function for sorting")
    if right < left then break end
    list[left], list[right] = list[right], list[left]
  end
  list[left], list[high - 1] = list[high - 1], list[left]
  return left
end

local function order_two(list, first, second, precedes)
  if not precedes(list[second], list[first]) then return false end
  list[first], list[second] = list[second], list[first]
  return true
end

-- Quicksort with the median of three, so that equal elements end where they do in Lua 5.1. Lua 5.4 draws some pivots from the clock.
local function sort(list, low, high, precedes)
  if high <= low then return end
  local middle = (low + high) // 2
  order_two(list, low, high, precedes)
  if middle > low and not order_two(list, low, middle, precedes) then order_two(list, middle, high, precedes) end
  if high - low < 3 then return end
  middle = partition(list, low, high, middle, precedes)
  if middle - low < high - middle then
    sort(list, low, middle - 1, precedes)
    return sort(list, middle + 1, high, precedes)
  end
  sort(list, middle + 1, high, precedes)
  return sort(list, low, middle - 1, precedes)
end

function library.sort(list, precedes) sort(list, 1, #writable(list, 1, "sort"), precedes or is_less) end

function library.getn(list) return #readable(list, 1, "getn") end

function library.maxn(list)
  local largest = 0
  for key in next, readable(list, 1, "maxn") do
    if math.type(key) and key > largest then largest = key end
  end
  return largest
end

for name, iterate in next, { foreach = host.globals.pairs, foreachi = ipairs } do
  library[name] = function(list, visit)
    for key, value in iterate(readable(list, 1, name)) do
      local result = visit(key, value)
      if result ~= nil then return result end
    end
  end
end

function host.globals.unpack(list, first, last)
  list = readable(list, 1, "unpack")
  first, last = first and integer(first, 2, "unpack") or 1, last and integer(last, 3, "unpack") or #list
  if last - first >= UNPACKED_MAX then host.fail("too many results to unpack") end
  if not getmetatable(list) then return table.unpack(list, first, last) end
  local values = {}
  for at = first, last do values[at] = rawget(list, at) end
  return table.unpack(values, first, last)
end

host.globals.table = host.readonly(library)

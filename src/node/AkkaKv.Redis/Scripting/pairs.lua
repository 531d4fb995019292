-- Traversals of tables, in the same order on every node. LuaKeys defines it.
local host = ...
local globals, readable, sorted_keys, is_sequence, successor = host.globals, host.table, host.sorted_keys, host.is_sequence, host.successor
local rawget, rawequal = rawget, rawequal

-- A search at each call of next would make a loop over a large table quadratic. So such a table gets an index for the rest of the run:
-- its keys, their positions, and the head, before which all were removed. Later keys are appended, so no traversal loses its place.
local WEAK_KEYS = { __mode = "k" }

local function add_new_keys(index, list)
  local keys, positions = index.keys, index.positions
  for _, key in ipairs(sorted_keys(list)) do
    if (positions[key] or 0) < index.head then
      keys[#keys + 1] = key
      positions[key] = #keys
    end
  end
end

local function first_present(keys, list, at)
  while keys[at] ~= nil and rawget(list, keys[at]) == nil do at = at + 1 end
  return at
end

local function next_in_index(index, list, previous)
  local keys, positions = index.keys, index.positions
  if previous ~= nil and not positions[previous] then add_new_keys(index, list) end
  local from = previous == nil and 0 or positions[previous] or host.fail("invalid key to 'next'")
  local at = first_present(keys, list, math.max(from + 1, index.head))
  if previous == nil then index.head = at end
  if keys[at] == nil then add_new_keys(index, list) end
  return keys[at], rawget(list, keys[at])
end

local function ordered_next(list, previous)
  list = readable(list, 1, "next")
  local state, is_small, key, value = host.state, false, nil, nil
  local index = state.indexes and state.indexes[list]
  if not index then is_small, key, value = successor(list, previous) end
  if not is_small then
    index, state.indexes = index or { keys = {}, positions = {}, head = 1 }, state.indexes or setmetatable({}, WEAK_KEYS)
    state.indexes[list] = index
    key, value = next_in_index(index, list, previous)
  end
  if key == nil then return nil end
  return key, value
end
globals.next = ordered_next

-- The contents of a view must not reach the script.
function globals.pairs(list)
  local contents = readable(list, 1, "pairs")
  if is_sequence(contents) then return next, list, nil end
  local keys, at = sorted_keys(contents), 0
  return function(_, previous)
    -- Outside a for statement, a script may continue from any key.
    if not rawequal(previous, keys[at]) then
      at = 0
      while at <= #keys and not rawequal(previous, keys[at]) do at = at + 1 end
    end
    for position = at + 1, #keys do
      local value = rawget(contents, keys[position])
      if value ~= nil then
        at = position
        return keys[at], value
      end
    end
    at = 0
    return nil
  end, list, nil
end

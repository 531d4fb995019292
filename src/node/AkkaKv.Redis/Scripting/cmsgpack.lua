-- The interface of lua-cmsgpack.
local host = ...
local checked, integer, decode = host.string, host.integer, host.decode_message_pack
local library = { pack = host.encode_message_pack }

-- Returns the offset of the rest, or -1 at the end, and then the values.
function library.unpack_limit(data, limit, offset)
  return decode(checked(data, 1, "unpack"), integer(limit, 2, "unpack"), integer(offset or 0, 3, "unpack"))
end

function library.unpack_one(data, offset) return library.unpack_limit(data, 1, offset) end
function library.unpack(data) return select(2, decode(checked(data, 1, "unpack"), math.maxinteger, 0)) end

host.globals.cmsgpack = host.readonly(library)

using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>Integers of any width at any bit of a string.</summary>
internal static class BitFieldCommands
{
    public static KeyCommand[] All => [KeyCommand.Write("bitfield", -2, Run), KeyCommand.Read("bitfield_ro", -2, Run)];

    private static Reply Run(KeyState key, Request request)
    {
        Step[] steps = [.. StepsOf(request)];
        long? end = steps.Where(static step => step.Action != "get").Max(static step => (long?)step.Field.End);
        if (end is not null && request.Name != "bitfield")
            throw new RedisException("ERR BITFIELD_RO only supports the GET subcommand");

        // The steps run on a copy of only the bytes that they touch. Those of one field are adjacent there too.
        int[] offsets = [.. steps.SelectMany(static step => step.Field.Bytes).Distinct().Order()];
        byte[] before = EditedString.ReadAt(key.String, offsets), after = [.. before];
        Reply reply = Reply.Array([.. steps.Select(step => Apply(step, step.Field.Within(offsets), after) ?? key.Resp.Null)]);
        byte[] runs = RunsBetween(before, after, offsets);
        if ((end + 7) / 8 is { } length && (runs.Length > 0 || length > key.String.Length))
            key.Edit(runs, length);
        return reply;
    }

    private static byte[] RunsBetween(byte[] before, byte[] after, int[] offsets)
    {
        List<byte> runs = [];
        for (int start = 0, end = 1; start < offsets.Length; start = end++)
        {
            if (before[start] == after[start])
                continue;
            while (end < offsets.Length && offsets[end] == offsets[end - 1] + 1 && before[end] != after[end])
                end++;
            runs.AddRange(EditedString.RunOf(offsets[start], after.AsSpan(start..end)));
        }

        return [.. runs];
    }

    private static long? Apply(Step step, Field field, byte[] bytes)
    {
        long before = field.Read(bytes);
        if (step.Action == "get")
            return before;
        Int128 wanted = step.Action == "incrby" ? (Int128)before + step.Operand
            : field.IsSigned ? (Int128)step.Operand : (ulong)step.Operand;
        Int128 nearest = Int128.Clamp(wanted, field.IsSigned ? ~field.Max : 0, field.Max);
        if (nearest != wanted && step.Overflow == "fail")
            return null;
        field.Write(bytes, (long)(step.Overflow == "sat" ? nearest : wanted));
        return step.Action == "set" ? before : field.Read(bytes);
    }

    private static IEnumerable<Step> StepsOf(Request request)
    {
        string overflow = "wrap";
        for (int at = 2; at < request.Count; at++)
        {
            switch (request.Keyword(at), request.Count - at - 1)
            {
                case ("get", > 1): yield return new("get", FieldOf(request[++at], request[++at]), 0, overflow); break;
                case (("set" or "incrby") and var action, > 2):
                    yield return new(action, FieldOf(request[++at], request[++at]), request.Integer(++at), overflow);
                    break;
                case ("overflow", > 0):
                    if ((overflow = request.Keyword(++at)) is not ("wrap" or "sat" or "fail"))
                        throw new RedisException("ERR Invalid OVERFLOW type specified");
                    break;
                default: throw RedisException.Syntax;
            }
        }
    }

    private static Field FieldOf(byte[] type, byte[] position)
    {
        if (type is not [(byte)'i' or (byte)'u', .. var digits] || !Request.TryParseInteger(digits, out long bits)
            || bits < 1 || bits > (type[0] == 'i' ? 64 : 63))
            throw new RedisException("ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.");
        (long unit, int skipped) = position is [(byte)'#', ..] ? (bits, 1) : (1, 0);
        return Request.TryParseInteger(position.AsSpan(skipped), out long offset) && offset >= 0 && offset <= uint.MaxValue / unit
            ? new Field(offset * unit, (int)bits, IsSigned: type[0] == 'i')
            : throw new RedisException("ERR bit offset is not an integer or out of range");
    }

    private readonly record struct Step(string Action, Field Field, long Operand, string Overflow);

    private readonly record struct Field(long Offset, int Bits, bool IsSigned)
    {
        public long End => Offset + Bits;

        /// <summary>The offsets of the bytes that it touches.</summary>
        public IEnumerable<int> Bytes => Enumerable.Range((int)(Offset / 8), (int)(((End - 1) / 8) - (Offset / 8)) + 1);

        public long Max => long.MaxValue >> ((IsSigned ? 64 : 63) - Bits);

        /// <summary>The same field in a string that has only the bytes at these offsets.</summary>
        public Field Within(int[] offsets) => this with { Offset = (8L * Array.BinarySearch(offsets, (int)(Offset / 8))) + (Offset % 8) };

        public long Read(ReadOnlySpan<byte> bytes)
        {
            long value = 0;
            for (long bit = Offset; bit < End; bit++)
                value = (value << 1) + ((bytes[(int)(bit / 8)] & MaskOf(bit)) != 0 ? 1 : 0);
            return IsSigned ? (value << (64 - Bits)) >> (64 - Bits) : value;
        }

        public void Write(byte[] bytes, long value)
        {
            for (long bit = End - 1; bit >= Offset; bit--, value >>= 1)
                bytes[bit / 8] = (byte)((value & 1) == 1 ? bytes[bit / 8] | MaskOf(bit) : bytes[bit / 8] & ~MaskOf(bit));
        }

        private static int MaskOf(long bit) => 0x80 >> (int)(bit % 8);
    }
}

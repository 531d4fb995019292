using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Api.Structures;

namespace AkkaKv.Core.Structures;

/// <summary>Removes elements of a list from an index on, and inserts values in their place.</summary>
internal readonly record struct SpliceRange(int Start, int Removed, JsonElement[] Values);

/// <summary>The members of one operation of an update. Each method refuses the write when its member is not valid.</summary>
/// <param name="index">Its index in the update, for errors.</param>
internal readonly struct Operation(JsonElement json, int index)
{
    public string Name => Text("op");

    public JsonElement Value => Member("value") ?? throw Invalid("value");

    public JsonElement Values => Member("values") is { ValueKind: JsonValueKind.Array } values ? values : throw Invalid("values");

    public JsonElement Fields => ValueWriter.IsMap(Value) ? Value : throw Invalid("value");

    public string[] Members => ValueWriter.MembersOf(Values) ?? throw Invalid("values");

    public long Amount => Member("by") switch
    {
        null => 1,
        { ValueKind: JsonValueKind.Number } by when by.TryGetInt64(out long amount) => amount,
        _ => throw Invalid("by"),
    };

    public bool IsAtFront => Member("front")?.ValueKind switch
    {
        null or JsonValueKind.False => false,
        JsonValueKind.True => true,
        _ => throw Invalid("front"),
    };

    /// <summary>The ranges are ascending, do not touch, and lie within the length.</summary>
    public (int Length, SpliceRange[] Ranges) Splice
    {
        get
        {
            int length = IndexOf(Member("length")) ?? throw Invalid("length");
            if (Member("ranges") is not { ValueKind: JsonValueKind.Array } given)
                throw Invalid("ranges");
            var ranges = new List<SpliceRange>();
            foreach (JsonElement range in given.EnumerateArray())
            {
                JsonElement[] parts = range.ValueKind == JsonValueKind.Array ? [.. range.EnumerateArray()] : [];
                int end = ranges is [.., var last] ? last.Start + last.Removed : -1;
                if (parts.Length < 2 || (IndexOf(parts[0]), IndexOf(parts[1])) is not ({ } start, { } removed)
                    || start <= end || removed > length - start)
                    throw Invalid("ranges");
                ranges.Add(new SpliceRange(start, removed, parts[2..]));
            }

            return (length, [.. ranges]);

            static int? IndexOf(JsonElement? json) =>
                json is { ValueKind: JsonValueKind.Number } number && number.TryGetInt32(out int value) && value >= 0 ? value : null;
        }
    }

    public JsonElement? Member(string name) => json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out JsonElement member)
        ? member
        : null;

    public string Text(string name) => Member(name) is { ValueKind: JsonValueKind.String } text ? text.GetString()! : throw Invalid(name);

    public string[] Pointer(string name) =>
        Location.TokensOf(Text(name)) is { Length: <= Notation.DepthMax } tokens ? tokens : throw Invalid(name);

    /// <summary>Refuses misspelled members, which would be ignored otherwise.</summary>
    public void RequireOnly(params string[] members)
    {
        foreach (JsonProperty member in json.EnumerateObject())
        {
            if (member.Name is not ("op" or "path") && !members.Contains(member.Name))
                throw new RefusedException(UpdateErrors.UnknownMember(index, member.Name, members));
        }
    }

    public RefusedException Invalid(string member) => new(UpdateErrors.Member(index, member, Member(member)?.GetRawText()));

    /// <param name="member">The member with the pointer.</param>
    public RefusedException Failed(Func<int, string, KvError> error, string member = "path") => new(error(index, Text(member)));
}

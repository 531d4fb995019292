using System.Text.Json;
using System.Text.Json.Nodes;

namespace AkkaKv.Api.Structures;

/// <summary>A key with a counter. A read of another type is <see cref="KvErrorCode.UpdateFailed"/>.</summary>
public sealed class CounterKey(DocumentKey key)
{
    /// <summary>Reads the counter; 0 when there is none. Concurrent increments may exceed 64 bits together; then it saturates.</summary>
    public ValueTask<KvResult<Observed<long>>> GetAsync(CancellationToken cancellationToken = default) =>
        key.ReadAsync(Notation.Counter, static value => long.CreateSaturating(value.GetDecimal()), 0, cancellationToken);

    /// <summary>Adds to the counter, and returns its new value at the owner.</summary>
    /// <param name="by">Of any sign.</param>
    /// <param name="id">See <see cref="Update.Id"/>.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public ValueTask<KvResult<Observed<long>>> IncrementAsync(
        long by = 1, string? id = null, CancellationToken cancellationToken = default) =>
        key.RunAsync(new Update { Id = id }.Increment("", by), static results => results[0].GetInt64(), cancellationToken);

    /// <summary>Removes the increments that the owner holds, and returns 0.</summary>
    public ValueTask<KvResult<Observed<long>>> ResetAsync(CancellationToken cancellationToken = default) =>
        key.RunAsync(new Update().Reset(""), static _ => 0L, cancellationToken);
}

/// <summary>A key with a set of strings. A read of another type is <see cref="KvErrorCode.UpdateFailed"/>.</summary>
public sealed class SetKey(DocumentKey key)
{
    /// <summary>Reads the members, in ordinal order.</summary>
    public ValueTask<KvResult<Observed<IReadOnlyList<string>>>> GetAsync(CancellationToken cancellationToken = default) =>
        key.ReadAsync<IReadOnlyList<string>>(
            Notation.Set, static set => [.. set.EnumerateArray().Select(static member => member.GetString()!)], [], cancellationToken);

    /// <summary>Reads only the number of members.</summary>
    public ValueTask<KvResult<Observed<long>>> CountAsync(CancellationToken cancellationToken = default) =>
        key.CountAsync(PartKind.Set, cancellationToken);

    /// <summary>Looks up one member.</summary>
    public ValueTask<KvResult<Observed<bool>>> ContainsAsync(string member, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(member);
        return key.ReadAsync(PartKind.Set, new PartQuery { Member = member }, static part => part.Items.Count > 0, cancellationToken);
    }

    /// <summary>Adds a member. True when the owner did not have it.</summary>
    public ValueTask<KvResult<Observed<bool>>> AddAsync(string member, CancellationToken cancellationToken = default) =>
        key.RunAsync(new Update().Include("", member), HasChanged, cancellationToken);

    /// <summary>Removes a member. True when the owner had it and has it no longer.</summary>
    /// <param name="member">The member.</param>
    /// <param name="context">See <see cref="Update.Context"/>.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public ValueTask<KvResult<Observed<bool>>> RemoveAsync(
        string member, CausalContext? context = null, CancellationToken cancellationToken = default) =>
        key.RunAsync(new Update { Context = context }.Exclude("", member), HasChanged, cancellationToken);

    private static bool HasChanged(JsonElement results) => results[0].GetInt32() > 0;
}

/// <summary>A key with a list. A read of another type, or an index outside the list, is <see cref="KvErrorCode.UpdateFailed"/>.</summary>
/// <remarks>An index starts at 0, and refers to the list that the owner holds when the update runs.</remarks>
public sealed class ListKey(DocumentKey key)
{
    /// <summary>Reads the elements.</summary>
    public ValueTask<KvResult<Observed<JsonArray>>> GetAsync(CancellationToken cancellationToken = default) =>
        key.ReadAsync("list", static value => value.ValueKind == JsonValueKind.Array, ArrayOf, [], cancellationToken);

    /// <summary>Reads only the number of elements.</summary>
    public ValueTask<KvResult<Observed<long>>> CountAsync(CancellationToken cancellationToken = default) =>
        key.CountAsync(PartKind.List, cancellationToken);

    /// <summary>Adds an element at the end, and returns the new length at the owner.</summary>
    /// <param name="value">The element.</param>
    /// <param name="context">See <see cref="Update.Context"/>.</param>
    /// <param name="id">See <see cref="Update.Id"/>.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public ValueTask<KvResult<Observed<int>>> PushAsync(
        JsonNode? value, CausalContext? context = null, string? id = null, CancellationToken cancellationToken = default) =>
        key.RunAsync(new Update { Context = context, Id = id }.Push("", value), static results => results[0].GetInt32(), cancellationToken);

    /// <summary>Inserts an element into a list that exists, and returns its index.</summary>
    public ValueTask<KvResult<Observed<int>>> InsertAsync(int index, JsonNode? value, CancellationToken cancellationToken = default) =>
        key.RunAsync(new Update().Insert(PathOf(index), value), _ => index, cancellationToken);

    /// <summary>Replaces an element, and returns its index.</summary>
    public ValueTask<KvResult<Observed<int>>> SetAsync(int index, JsonNode? value, CancellationToken cancellationToken = default) =>
        key.RunAsync(new Update().Replace(PathOf(index), value), _ => index, cancellationToken);

    /// <summary>Moves an element, and returns its new index.</summary>
    public ValueTask<KvResult<Observed<int>>> MoveAsync(int from, int to, CancellationToken cancellationToken = default) =>
        key.RunAsync(new Update().Move(PathOf(from), PathOf(to)), _ => to, cancellationToken);

    /// <summary>Removes an element, and returns the index that it had.</summary>
    public ValueTask<KvResult<Observed<int>>> RemoveAtAsync(int index, CancellationToken cancellationToken = default) =>
        key.RunAsync(new Update().Remove(PathOf(index)), _ => index, cancellationToken);

    /// <summary>Removes an element, and returns an array with it; an empty one for an empty list.</summary>
    /// <remarks>While the owners are cut off from each other, two clients may get the same element.</remarks>
    public ValueTask<KvResult<Observed<JsonArray>>> PopAsync(bool front = false, CancellationToken cancellationToken = default) =>
        key.RunAsync(new Update().Pop("", front), static results => ArrayOf(results[0]), cancellationToken);

    private static string PathOf(int index) => FormattableString.Invariant($"/{index}");

    private static JsonArray ArrayOf(JsonElement value) => DocumentKey.NodeOf(value)!.AsArray();
}

/// <summary>A key with a flag. A read of another type is <see cref="KvErrorCode.UpdateFailed"/>.</summary>
public sealed class FlagKey(DocumentKey key)
{
    /// <summary>Reads the flag; false when there is none.</summary>
    public ValueTask<KvResult<Observed<bool>>> GetAsync(CancellationToken cancellationToken = default) =>
        key.ReadAsync(Notation.Flag, static value => value.GetBoolean(), false, cancellationToken);

    /// <summary>Switches the flag on or off, and returns that state.</summary>
    public ValueTask<KvResult<Observed<bool>>> SetAsync(bool isEnabled, CancellationToken cancellationToken = default) =>
        key.RunAsync(isEnabled ? new Update().Enable("") : new Update().Disable(""), _ => isEnabled, cancellationToken);
}

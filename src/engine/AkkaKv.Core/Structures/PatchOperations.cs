using System.Text;
using System.Text.Json;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Structures;

/// <summary>The operations of JSON Patch (RFC 6902) and JSON Merge Patch (RFC 7396).</summary>
/// <param name="isSeen">Whether the update may remove an entry.</param>
internal sealed class PatchOperations(Draft draft, Func<VersionedValue, bool> isSeen)
{
    public void Add(Operation operation) => Add(operation, operation.Value);

    public void Remove(Operation operation) => Remove(Existing(operation, "path"), isSeen);

    public void Replace(Operation operation) => Assign(Existing(operation, "path"), operation.Value);

    public void Copy(Operation operation)
    {
        using JsonDocument value = Notation.Parse(ValueReader.ReadWithExpiry(draft.Walk(Existing(operation, "from").Slot)));
        Add(operation, value.RootElement);
    }

    public void Test(Operation operation)
    {
        using JsonDocument value = Notation.Parse(ValueReader.Read(draft.Walk(Existing(operation, "path").Slot)));
        if (!JsonElement.DeepEquals(value.RootElement, operation.Value))
            throw operation.Failed(UpdateErrors.TestFailed);
    }

    public void Move(Operation operation)
    {
        (string[] from, string[] to, Location source) = (operation.Pointer("from"), operation.Pointer("path"), Existing(operation, "from"));
        if (to.AsSpan().StartsWith(from))
        {
            if (to.Length > from.Length)
                throw operation.Failed(UpdateErrors.MovesIntoItself);
        }
        else if (source.Elements is { } elements && to.Length == from.Length && to.AsSpan().StartsWith(from.AsSpan(..^1)))
        {
            int index = Location.IndexOf(to[^1], elements.Count - 1) ?? throw operation.Failed(UpdateErrors.NoSuchPath);
            Lists.Move(draft, elements, source.Index, index);
        }
        else
        {
            // The copy has all that the owner holds, so all of it is removed.
            using JsonDocument value = Notation.Parse(ValueReader.ReadWithExpiry(draft.Walk(source.Slot)));
            Remove(source, Slots.Everything);
            draft.Commit();
            Add(operation, value.RootElement);
        }
    }

    public void Merge(DotView slot, JsonElement patch, int depth)
    {
        if (!ValueWriter.IsMap(patch) || depth >= Notation.DepthMax)
        {
            Assign(slot, patch, depth);
            return;
        }

        DotView map = slot[Part.Map];
        if (!map.Exists)
            Slots.Clear(draft, slot, isSeen);
        draft.Create(map);
        foreach (JsonProperty member in patch.EnumerateObject())
        {
            DotView field = map[Encoding.UTF8.GetBytes(Notation.Unescape(member.Name))];
            if (member.Value.ValueKind == JsonValueKind.Null)
                Slots.Clear(draft, field, isSeen);
            else
                Merge(field, member.Value, depth + 1);
        }
    }

    /// <summary>Unlike a merge, it replaces each named field as a whole, and null is a value.</summary>
    public void AssignFields(Location at, JsonElement fields)
    {
        DotView map = at.Slot[Part.Map];
        draft.Create(map);
        foreach (JsonProperty field in fields.EnumerateObject())
            Assign(map[Encoding.UTF8.GetBytes(Notation.Unescape(field.Name))], field.Value, at.Depth + 1);
    }

    public void Assign(Location at, JsonElement value) => Assign(at.Slot, value, at.Depth);

    /// <summary>The container stays, also when a concurrent removal has taken its own entry.</summary>
    public void Remove(Location at, Func<VersionedValue, bool> isMeant)
    {
        if (at.Container is { } container)
            draft.Create(container);
        Slots.Clear(draft, at.Slot, isMeant);
    }

    public Location Existing(Operation operation, string member) =>
        Location.Find(draft.Root, operation.Pointer(member)) is { Slot.Exists: true, IsPastEnd: false } found
            ? found
            : throw operation.Failed(UpdateErrors.NoSuchPath, member);

    private void Add(Operation operation, JsonElement value)
    {
        if (Location.Find(draft.Root, operation.Pointer("path")) is not { MissingMaps.Count: 0 } at)
            throw operation.Failed(UpdateErrors.NoSuchPath);
        if (at.Elements is { } elements)
            Lists.Insert(draft, at.Container!.Value, elements, at.Index, [value], at.Depth - 1);
        else
            Assign(at, value);
    }

    private void Assign(DotView slot, JsonElement value, int depth)
    {
        draft.HasReplacedRoot |= depth == 0;
        Slots.Clear(draft, slot, isSeen);
        ValueWriter.Write(draft, slot, value, depth);
    }
}

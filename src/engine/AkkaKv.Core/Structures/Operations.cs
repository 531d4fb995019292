using System.Globalization;
using System.Text;
using System.Text.Json;
using AkkaKv.Api.Spelling;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Structures;

/// <summary>Runs the operations of an update, one after the other. docs/concepts/structures.md describes them.</summary>
/// <param name="isSeen">Whether the update may remove an entry.</param>
/// <param name="results">Gets one value for each operation.</param>
internal sealed class Operations(Draft draft, Func<VersionedValue, bool> isSeen, Utf8JsonWriter results)
{
    private readonly PatchOperations _patch = new(draft, isSeen);

    public void Run(Operation operation)
    {
        switch (operation.Name)
        {
            case "increment": Increment(operation); break;
            case "include": Include(operation); break;
            case "exclude": Exclude(operation); break;
            case "push": Push(operation); break;
            case "pop": Pop(operation); break;
            default:
                RunWithoutResult(operation);
                results.WriteNullValue();
                break;
        }

        draft.Commit();
    }

    private void RunWithoutResult(Operation operation)
    {
        switch (operation.Name)
        {
            case "add": _patch.Add(operation); break;
            case "remove": _patch.Remove(operation); break;
            case "replace": _patch.Replace(operation); break;
            case "move": _patch.Move(operation); break;
            case "copy": _patch.Copy(operation); break;
            case "test": _patch.Test(operation); break;
            case "set": _patch.Assign(Reach(operation, "value"), operation.Value); break;
            case "assign": _patch.AssignFields(Reach(operation, "value"), operation.Fields); break;
            case "merge": Merge(operation); break;
            case "unset": Unset(operation); break;
            case "reset": Reset(operation); break;
            case "enable" or "disable": Switch(operation); break;
            case "splice": Splice(operation); break;
            case "expire": Expire(operation); break;
            default: throw operation.Invalid("op");
        }
    }

    private void Merge(Operation operation)
    {
        Location at = Reach(operation, "value");
        _patch.Merge(at.Slot, operation.Value, at.Depth);
    }

    private void Unset(Operation operation)
    {
        draft.HasReplacedRoot |= operation.Pointer("path") is [];
        if (Find(operation) is { Slot.Exists: true } at)
            _patch.Remove(at, isSeen);
    }

    private void Increment(Operation operation)
    {
        DotView slot = Reach(operation, "by").Slot, counter = slot[Part.Counter];
        Int128 value = CounterRuns.ValueOf(counter) + operation.Amount
            + (Scalars.StartOf(Scalars.Of(slot)) ?? throw operation.Failed(UpdateErrors.NotWhole));
        draft.Create(counter);
        if (value != (long)value || !Counters.TryAdd(draft, counter, operation.Amount))
            throw operation.Failed(UpdateErrors.Overflow);
        results.WriteRawValue(value.ToString(CultureInfo.InvariantCulture));
    }

    private void Reset(Operation operation)
    {
        if (Find(operation)?.Slot is not { } slot || !(slot[Part.Counter].Exists || Scalars.Of(slot).Any(Scalars.IsNumber)))
            return;
        draft.Create(slot[Part.Counter]);
        draft.Drop(slot[Part.Register].All, entry => Scalars.IsNumber(entry.Content.Payload) && isSeen(entry));
        Counters.Reset(draft, slot[Part.Counter], isSeen);
    }

    // A member that is there already gets a new dot, so that it survives a concurrent removal.
    private void Include(Operation operation)
    {
        DotView set = Reach(operation, "values").Slot[Part.Set];
        draft.Create(set);
        int added = 0;
        foreach (string name in operation.Members)
        {
            DotView member = set[Encoding.UTF8.GetBytes(name)];
            added += member.Exists ? 0 : 1;
            draft.Drop(member.All);
            draft.Add(member);
        }

        results.WriteNumberValue(added);
    }

    private void Exclude(Operation operation)
    {
        (string[] names, int removed) = (operation.Members, 0);
        if (Find(operation, "values")?.Slot[Part.Set] is { Exists: true } set)
        {
            draft.Create(set);
            foreach (DotView member in names.Select(name => set[Encoding.UTF8.GetBytes(name)]))
            {
                removed += member.Exists && member.All.All(isSeen) ? 1 : 0;
                draft.Drop(member.All, isSeen);
            }
        }

        results.WriteNumberValue(removed);
    }

    private void Switch(Operation operation)
    {
        DotView slot = Reach(operation).Slot, flag = slot[Part.Flag];
        draft.Drop(slot[Part.Register].All, entry => Scalars.IsBoolean(entry) && isSeen(entry));
        bool enables = operation.Name == "enable";
        draft.Create(flag);
        draft.Drop(flag[Part.Enabled].All, enables ? null : isSeen);
        if (enables)
            draft.Add(flag[Part.Enabled]);
    }

    private void Push(Operation operation)
    {
        Location at = Reach(operation, "values", "front");
        DotView list = at.Slot[Part.List];
        var elements = new NameOrder(list);
        draft.Create(list);
        Lists.Insert(draft, list, elements, operation.IsAtFront ? 0 : elements.Count, operation.Values.EnumerateArray(), at.Depth);
        results.WriteNumberValue(elements.Count + operation.Values.GetArrayLength());
    }

    // The result is an array, because an element may be null. The client gets all of the element, so all of it is removed.
    private void Pop(Operation operation)
    {
        bool isAtFront = operation.IsAtFront;
        results.WriteStartArray();
        if (Find(operation, "front")?.Slot[Part.List] is { } list && new NameOrder(list) is { Count: > 0 } elements)
        {
            DotView slot = elements[isAtFront ? 0 : elements.Count - 1].Slot;
            results.WriteRawValue(ValueReader.Read(draft.Walk(slot)).Span, skipInputValidation: true);
            draft.Create(list);
            Slots.Clear(draft, slot, Slots.Everything);
        }

        results.WriteEndArray();
    }

    // The indexes are those of the client's read. Elements that others have inserted since do not count, and stay.
    private void Splice(Operation operation)
    {
        (int length, SpliceRange[] ranges) = operation.Splice;
        Location at = Find(operation, "length", "ranges") ?? throw operation.Failed(UpdateErrors.NoSuchPath);
        DotView list = at.Slot[Part.List];
        var elements = new NameOrder(list);

        // For each element that was not read, the number of read ones before it.
        int[] unread = isSeen == Slots.Everything ? [] : [.. list.ChildrenUnseenBy(draft.Read!).Where(slot => slot.Exists && !WasRead(slot))
            .Select(slot => elements.RankOf(Lists.PositionOf(slot))).Order().Select(static (rank, earlier) => rank - earlier)];
        if (!list.Exists || elements.Count - unread.Length != length)
            throw operation.Failed(UpdateErrors.ListChanged);
        draft.Create(list);
        int passed = 0;
        foreach ((int start, int removed, JsonElement[] values) in ranges)
        {
            if (isSeen == Slots.Everything)
                Lists.Remove(draft, list, elements, start, removed);
            else
                RemoveRead(IndexOf(start), removed);
            Lists.Insert(draft, list, elements, IndexOf(start + removed), values, at.Depth);
        }

        // Its arguments ascend.
        int IndexOf(int readIndex)
        {
            while (passed < unread.Length && unread[passed] <= readIndex)
                passed++;
            return readIndex + passed;
        }

        void RemoveRead(int index, int count)
        {
            foreach (Element element in elements.From(index).Where(one => WasRead(one.Slot)).Take(count))
                Slots.Clear(draft, element.Slot, isSeen);
        }

        bool WasRead(DotView slot) => draft.Walk(slot).From(0).Any(entry => !entry.Content.IsTombstone && isSeen(entry))
            && (!slot.HasBookkeeping || slot[Part.Position].All.All(isSeen));
    }

    private void Expire(Operation operation)
    {
        bool hasTime = operation.Member("at") is not null;
        operation.RequireOnly(hasTime ? "at" : "ttl");
        long atMillis = 0;
        if (hasTime)
        {
            atMillis = Notation.TryParseTime(operation.Text("at"), out long at) ? at : throw operation.Invalid("at");
            atMillis = Math.Max(atMillis, draft.TrustedNowMillis);
        }
        else if (operation.Member("ttl")?.ValueKind != JsonValueKind.Null)
        {
            bool isDuration = DurationText.TryParse(operation.Text("ttl"), out TimeSpan life) && life >= TimeSpan.FromMilliseconds(1);
            atMillis = draft.TrustedNowMillis + (life.Ticks / TimeSpan.TicksPerMillisecond);
            if (!isDuration || atMillis > ValueContent.LastMillis)
                throw operation.Invalid("ttl");
        }

        if (draft is { HasPlainValue: true, Root.Exists: false } && operation.Pointer("path") is [])
            draft.PlainExpiryMillis = atMillis;
        else
            Slots.Expire(draft, _patch.Existing(operation, "path").Slot, atMillis);
    }

    /// <param name="members">Those that the operation may have.</param>
    private Location? Find(Operation operation, params string[] members)
    {
        operation.RequireOnly(members);
        return Location.Find(draft.Root, operation.Pointer("path")) is { IsPastEnd: false } found ? found : null;
    }

    /// <summary>As <see cref="Find"/>, and creates the maps on the way.</summary>
    private Location Reach(Operation operation, params string[] members)
    {
        Location at = Find(operation, members) ?? throw operation.Failed(UpdateErrors.NoSuchPath);
        foreach (DotView map in at.MissingMaps)
            draft.Add(map);
        return at;
    }
}

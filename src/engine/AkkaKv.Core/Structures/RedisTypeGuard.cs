using System.Text.Json;
using AkkaKv.Api.Structures;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Structures;

/// <summary>Keeps a value readable for Redis clients, which see neither siblings nor conflicts, while an update changes it.</summary>
/// <remarks>See ADR 107.</remarks>
/// <param name="isOrdered">The update runs in turn with the key's commands.</param>
internal sealed class RedisTypeGuard(Draft draft, bool isOrdered)
{
    /// <summary>Turns a plain number into a counter, if the update counts on it.</summary>
    public bool TryAdopt(ValueContent plain, JsonElement operations)
    {
        if (draft.Root.Exists || !Request.TryParseInteger(plain.Payload.Span, out long number) || !operations.EnumerateArray()
            .Select(static (json, index) => new Operation(json, index))
            .Any(static one => TypeMadeBy(one) == Part.Counter && one.Pointer("path") is []))
            return false;
        CountFrom(draft.Root, number);
        Slots.Expire(draft, draft.Root, plain.ExpiresAtMillis);
        draft.Commit();
        return true;
    }

    public void Run(Operations runner, Operation operation)
    {
        CollectionType? before = CommandView.SourceOf(draft.Root)?.Type;
        bool isTyped = before is not null || ValueReader.ValuesOf(draft.Root) is [{ Type: Part.Counter }];
        if (!isTyped || !ChangesContent(operation))
        {
            runner.Run(operation);
            return;
        }

        if (before == CollectionType.Stream)
            throw operation.Failed(UpdateErrors.Stream);

        // Commands show the values within a field or an element as JSON, whatever their types are.
        string[] path = operation.Pointer("path");
        for (int depth = 0; depth <= Math.Min(path.Length, before == CollectionType.SortedSet ? 2 : 1); depth++)
        {
            if (Location.Find(draft.Root, path[..depth]) is { IsPastEnd: false, Slot: { Exists: true } slot }
                && (depth == 0 || before is not (CollectionType.Hash or CollectionType.List) || IsOfCommands(slot))
                && !TryPrepare(slot, operation, isTarget: depth == path.Length))
                throw operation.Failed(UpdateErrors.RedisType);
        }

        runner.Run(operation);

        // A stream or a sorted set that is written in parts begins as a map.
        EntrySource? after = CommandView.SourceOf(draft.Root);
        if (after?.Type != before && (after is null || (before != CollectionType.Hash && after.Count > 0)))
            throw operation.Failed(UpdateErrors.RedisType);
    }

    // The others only read, change the key's expiry, or replace all of the value as SET does.
    private static bool ChangesContent(Operation operation) => operation.Name switch
    {
        "set" or "unset" or "add" or "remove" or "replace" or "move" or "copy" or "expire" => operation.Pointer("path") is not [],
        "merge" or "exclude" or "pop" or "splice" => true,
        _ => TypeMadeBy(operation) is not null,
    };

    private static Part? TypeMadeBy(Operation operation) => operation.Name switch
    {
        "increment" or "reset" => Part.Counter,
        "include" => Part.Set,
        "push" => Part.List,
        "enable" or "disable" => Part.Flag,
        "assign" => Part.Map,
        "merge" when operation.Pointer("path") is [] => Part.Map,
        _ => null,
    };

    // A field or an element that a command has written is a string or a counter.
    private static bool IsOfCommands(DotView slot) => slot[Part.Counter].Exists || Scalars.Of(slot).Any(static one => one.Span[0] == '"');

    /// <returns>False when the operation would put another type beside the slot's value.</returns>
    private bool TryPrepare(DotView slot, Operation operation, bool isTarget)
    {
        bool createsMaps = TypeMadeBy(operation) is not null || operation.Name is "set" or "merge";
        if (!isTarget)
            return !createsMaps || slot[Part.Map].Exists || slot[Part.List].Exists;
        if (TypeMadeBy(operation) is not { } type)
            return true;
        ReadOnlyMemory<byte>[] scalars = Scalars.Of(slot);
        if (type == Part.Counter && scalars is [{ Span: [(byte)'"', .. var text, (byte)'"'] }]
            && Request.TryParseInteger(text, out long number))
        {
            draft.Drop(slot[Part.Register].All);
            CountFrom(slot, number);
            return true;
        }

        return slot[type].Exists || (type == Part.Counter && scalars.Any(Scalars.IsNumber))
            || (type == Part.Flag && slot[Part.Register].All.Any(Scalars.IsBoolean));
    }

    // Without an order, a concurrent INCR would keep the string, and two owners would each add the number.
    private void CountFrom(DotView slot, long number)
    {
        if (!isOrdered)
            throw new RefusedException(UpdateErrors.NeedsPrimary);
        draft.Create(slot[Part.Counter]);
        if (!Counters.TryAdd(draft, slot[Part.Counter], number))
            throw new RefusedException(UpdateErrors.Overflow(index: 0, path: ""));
        draft.Commit();
    }
}

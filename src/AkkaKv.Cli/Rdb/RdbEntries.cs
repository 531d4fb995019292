using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Backup.Entries;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Rdb;
using AkkaKv.Commands.Values;

namespace AkkaKv.Cli.Rdb;

/// <summary>Turns a key of Redis into an entry as a restore writes it: a small one whole, and a large one in pieces.</summary>
internal static class RdbEntries
{
    private const int PieceBytes = 128 << 10;

    public static KeyValues Of(ulong database, byte[] name, TimedValue timed, DateTimeOffset now)
    {
        string? bucket = RedisDatabases.Buckets.ElementAtOrDefault(int.CreateSaturating(database));
        var entry = new KeyValues(new EntryKey(bucket ?? $"db{database}", name), []);
        DateTimeOffset? end = timed.ExpiresAt is { } millis ? DateTimeOffset.FromUnixTimeMilliseconds(millis) : null;
        return timed.Value switch
        {
            _ when bucket is null => entry with { Damage = $"AkkaKv has only {RedisDatabases.Buckets.Count} databases." },
            RdbValue.Text(var bytes) => entry with { Values = [new PutRequest(bytes, ExpiresAt: end)] },
            RdbValue.Items items => WithItems(entry, items, new(default, ContentTypes.Structured, ExpiresAt: end) { WrittenAt = now }),
            var other => entry with { Damage = $"It is {((RdbValue.Foreign)other).Kind}, which AkkaKv does not have." },
        };
    }

    private static KeyValues WithItems(KeyValues entry, RdbValue.Items items, PutRequest put)
    {
        IEnumerator<List<Member>> pieces = PiecesOf(items.Members).GetEnumerator();
        try
        {
            List<Member> first = pieces.MoveNext() ? pieces.Current : [];
            entry = entry with { Values = [put with { Value = Notation.Write(json => CollectionWriter.Write(json, items.Type, first)) }] };
            if (!pieces.MoveNext())
                return entry;
        }
        catch (DamagedValueException damage)
        {
            return entry with { Values = [], Damage = damage.Message };
        }

        var updates = RdbFile.Remaining(pieces).Prepend(pieces.Current)
            .Select(piece => UpdateWriter.JsonOf([AdditionOf(items.Type, piece)]));
        return entry with { Pieces = updates.ToAsyncEnumerable() };
    }

    private static IEnumerable<List<Member>> PiecesOf(IEnumerable<Member> members)
    {
        (List<Member> piece, long bytes) = ([], 0);
        using IEnumerator<Member> remaining = members.GetEnumerator();
        while (MoveNext(remaining))
        {
            Member member = remaining.Current;
            if (bytes >= PieceBytes)
            {
                yield return piece;
                (piece, bytes) = ([], 0);
            }

            piece.Add(member);
            bytes += Member.BytesOf(member.Name, member.Item);
        }

        yield return piece;
    }

    private static bool MoveNext(IEnumerator<Member> members)
    {
        try
        {
            return members.MoveNext();
        }
        catch (RdbException fault) when (fault.IsWithinValue)
        {
            throw new DamagedValueException($"In the snapshot, {fault.Message}.");
        }
    }

    private static Change AdditionOf(CollectionType type, List<Member> piece) => type switch
    {
        CollectionType.List => new Change.Push(IsAtFront: false, piece.ConvertAll(static one => one.Item)),
        CollectionType.Set => new Change.Members(Adds: true, [.. piece.Select(static one => one.Name)]),
        _ => new Change.Fields(type, piece.ConvertAll(static one => (one.Name, (Item?)one.Item))),
    };
}

using System.Buffers.Binary;
using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Index;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage;

/// <summary>Where each earlier session of a store has left the log. A session lasts from one opening to the next. See ADR 162.</summary>
/// <remarks>
/// A directory that was reset to a snapshot lacks the later sessions, and its last one ends too early. Both stay so when the log grows
/// and is compacted. Each end is the fact <c>store/ended/ID</c>: the version 1, and 8 bytes of <see cref="LogPosition.Packed"/>.
/// </remarks>
internal static class SessionEnds
{
    /// <summary>A reader that has missed more restarts finds the log gone back.</summary>
    public const int SessionsMax = 1024;

    private const string Prefix = "store/ended/";
    private const byte Version = 1;
    private const int Bytes = 1 + sizeof(ulong);

    public static uint IdOf(SessionRecord session) => (uint)StableHash.Of(session.ToBytes());

    /// <returns>Null for a session that the log does not know.</returns>
    public static LogPosition? Find(FactTable facts, uint session) => Read(facts, NameOf(session));

    /// <summary>The facts that an opening writes. An empty value removes the oldest end.</summary>
    /// <param name="end">The end of the log before the opening.</param>
    public static IEnumerable<(string Name, byte[] Value)> Closing(FactTable facts, SessionRecord last, LogPosition end)
    {
        // An opening that was interrupted has written the true end.
        if (Find(facts, IdOf(last)) is not null)
            yield break;
        if (facts.NamesOf(Prefix) is { Count: >= SessionsMax } names)
            yield return (names.MinBy(name => Read(facts, name)?.Packed ?? 0)!, []);
        var value = new byte[Bytes];
        value[0] = Version;
        BinaryPrimitives.WriteUInt64LittleEndian(value.AsSpan(1), end.Packed);
        yield return (NameOf(IdOf(last)), value);
    }

    private static string NameOf(uint session) => $"{Prefix}{session:x8}";

    private static LogPosition? Read(FactTable facts, string name) =>
        facts.TryRead(name, out ReadOnlyMemory<byte> value) && value is { Length: Bytes, Span: [Version, ..] }
            ? LogPosition.Unpack(BinaryPrimitives.ReadUInt64LittleEndian(value.Span[1..]))
            : null;
}

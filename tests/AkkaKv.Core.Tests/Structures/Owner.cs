using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Structures;

/// <summary>One replica of one key. Its JSON has single quotes for double ones. Every state passes through the codec.</summary>
internal sealed class Owner(ulong writer)
{
    public const long Start = 1_800_000_000_000;

    private ulong _counter;

    public SiblingSet Set { get; private set; } = SiblingSet.Empty;

    public long Now { get; set; } = Start;

    public int BytesMax { get; init; } = 1 << 20;

    /// <summary>Gets each write with the set before and after it.</summary>
    public Action<StructuredWrite, SiblingSet, WriteEffect>? OnWrite { get; init; }

    public bool IsClockAhead { get; set; }

    public Func<StructuredWrite, StructuredWrite> Adjust { get; set; } = write => write;

    /// <summary>Null when there is no structured value.</summary>
    public string? Value => StructuredValue.Read(Set, Now) is { } value ? Text(value.Payload) : null;

    public static string Text(ReadOnlyMemory<byte> json) => Encoding.UTF8.GetString(json.Span).Replace('"', '\'');

    public static byte[] Bytes(string json) => Encoding.UTF8.GetBytes(json.Replace('\'', '"'));

    /// <summary>Three replicas of a value.</summary>
    public static (Owner A, Owner B, Owner C) Three(string? value = null)
    {
        (Owner a, Owner b, Owner c) = (new(1), new(2), new(3));
        if (value is not null)
            a.Put(value);
        Sync(a, b, c);
        return (a, b, c);
    }

    /// <summary>Merges all, and returns the value on which they agree.</summary>
    public static string? Sync(params Owner[] owners)
    {
        SiblingSet[] before = [.. owners.Select(owner => owner.Set)];
        foreach ((int index, Owner owner) in owners.Index())
        {
            foreach (SiblingSet set in index % 2 == 0 ? before : before.Reverse())
                owner.Merge(set);
        }

        return owners.Select(owner => owner.Value).Distinct().ShouldHaveSingleItem();
    }

    public void Merge(SiblingSet other) => Keep(Set.Merge(other));

    public void Put(string json) => Write(new PutRequest(Bytes(json), ContentTypes.Structured), Set.Seen).Refusal.ShouldBeNull();

    /// <returns>The results.</returns>
    public string Run(Update update, VersionVector? read = null) => ResultsOf(Write(update.ToPut(), read));

    public string Run(string body) => ResultsOf(Try(body));

    public WriteEffect Try(string body) => Write(new PutRequest(Bytes(body), ContentTypes.Update), null);

    public void Delete(VersionVector read) => Apply(new ValueContent(default, null, Now, IsTombstone: true), read).Refusal.ShouldBeNull();

    /// <param name="read">Null lets the write remove all that the replica holds.</param>
    public WriteEffect Write(PutRequest put, VersionVector? read) =>
        Apply(new ValueContent(put.Value, put.ContentType, Now, put.ExpiresAt?.ToUnixTimeMilliseconds() ?? 0), read);

    private static string ResultsOf(WriteEffect effect)
    {
        effect.Refusal.ShouldBeNull();
        return Text(effect.Results);
    }

    private WriteEffect Apply(ValueContent content, VersionVector? read)
    {
        var write = new StructuredWrite(content, read ?? VersionVector.Empty, read is null, new Dot(writer, ++_counter), Now)
        {
            UpdatedBytesMax = BytesMax,
            WrittenBytesMax = 3 * BytesMax,
            IsClockAhead = IsClockAhead,
        };
        WriteEffect effect = Adjust(write).ApplyTo(Set);
        OnWrite?.Invoke(write, Set, effect);
        Keep(effect.Set);
        return effect;
    }

    private void Keep(SiblingSet set)
    {
        SiblingSetCodec.TryDecode(SiblingSetCodec.Encode(set), out SiblingSet decoded).ShouldBeTrue();
        Set = decoded;
    }
}

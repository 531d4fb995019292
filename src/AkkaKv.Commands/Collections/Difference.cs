using System.Text.Json;
using AkkaKv.Api.Structures;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Collections;

/// <summary>The update that turns a value as it was read into the value after some commands. It leaves the rest to other writers.</summary>
internal sealed class Difference
{
    private readonly List<(string Name, string Path, Action<Utf8JsonWriter> WriteMembers)> _operations = [];

    /// <summary>False when no update can express it, and the value must be written as a whole.</summary>
    public bool IsComplete { get; private set; } = true;

    public int Operations => _operations.Count;

    /// <summary>Removes all that the read has covered.</summary>
    public void AddRemoval() => _operations.Add(("unset", "", static _ => { }));

    /// <param name="read">Of the same type; empty when the key was absent.</param>
    public void Add(Collection read, Collection changed)
    {
        if (changed.Type == CollectionType.List)
        {
            AddElements(read, changed);
            return;
        }

        byte[][] removed = [.. read.Members.Keys.Where(name => changed[name] is null)];
        (byte[] Name, Item? Item)[] written =
            [.. changed.Members.Where(one => !ReferenceEquals(one.Value, read[one.Key])).Select(static one => (one.Key, (Item?)one.Value))];
        if (changed.Type == CollectionType.Set)
        {
            AddNames("exclude", removed);
            AddNames("include", [.. written.Select(static one => one.Name)]);
            return;
        }

        List<(byte[] Name, Item? Item)> patch = [.. removed.Select(static name => (name, (Item?)null))];
        patch.AddRange(written.Where(one => !TryAdd(PathOf(one.Name), read[one.Name], one.Item!)));

        // A merge would drop the nulls of a copied document, and keep the old fields of its maps.
        IsComplete &= !patch.Exists(static one => one.Item?.Json is [(byte)'n' or (byte)'{', ..]);
        if (patch.Count > 0)
            Add("merge", "", "value", json => CollectionWriter.WriteMap(json, changed.Type, patch));
    }

    /// <param name="read">Null when the key was absent.</param>
    public void Add(Item? read, Item counter)
    {
        if (read is null)
            Add("increment", "", "by", json => json.WriteRawValue(counter.Value));
        else
            IsComplete = ReferenceEquals(read, counter) || TryAdd("", read, counter);
    }

    /// <param name="millis">Unix milliseconds; null removes the expiry.</param>
    public void AddExpiry(string path, long? millis) =>
        Add("expire", path, millis is null ? "ttl" : "at", json => json.WriteStringValue(millis is { } end ? Notation.TimeOf(end) : null));

    public ReadOnlyMemory<byte> ToJson() => Notation.Write(json =>
    {
        json.WriteStartArray();
        foreach ((string name, string path, Action<Utf8JsonWriter> writeMembers) in _operations)
        {
            json.WriteStartObject();
            json.WriteString("op", name);
            json.WriteString("path", path);
            writeMembers(json);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    });

    private static string PathOf(byte[] name) => "/" + BinaryText.Encode(name).Replace("~", "~0").Replace("/", "~1");

    // False for an item that replaces the one that was read.
    private bool TryAdd(string path, Item? read, Item changed)
    {
        if (read is null || !ReferenceEquals(changed.Origin, read))
            return false;
        (long before, long after) = (0, 0);
        if (changed.Value != read.Value && !(Request.TryParseInteger(read.Value, out before)
            && Request.TryParseInteger(changed.Value, out after) && (Int128)after - before == after - before))
            return false;

        // The field may expire before the update arrives. A new expiry is refused then; the old one must also end the increment.
        if (changed.ExpiresAt != read.ExpiresAt)
            AddExpiry(path, changed.ExpiresAt);
        if (changed.Value != read.Value)
            Add("increment", path, "by", json => json.WriteNumberValue(after - before));
        if (changed.ExpiresAt is not null && changed.ExpiresAt == read.ExpiresAt)
            AddExpiry(path, changed.ExpiresAt);
        return true;
    }

    private void AddElements(Collection read, Collection changed)
    {
        List<ListRange> ranges = RangesOf([.. read.Elements], changed);
        if (!ranges.TrueForAll(range => range.Removed == 0 && (range.At == 0 || range.At == read.Count)))
        {
            _operations.Add(("splice", "", json => WriteSplice(json, read.Count, ranges)));
            return;
        }

        // Unlike a splice, a push is never refused because of a concurrent removal.
        foreach ((int at, _, List<Item> added) in ranges)
        {
            Add("push", "", "values", json =>
            {
                CollectionWriter.WriteElements(json, added);
                json.WriteBoolean("front", at < read.Count);
            });
        }
    }

    private static List<ListRange> RangesOf(Item[] read, Collection changed)
    {
        var old = new HashSet<Item>(read, ReferenceEqualityComparer.Instance);
        var ranges = new List<ListRange>();
        (int next, List<Item> added) = (0, []);
        foreach (Item? element in changed.Elements.Append(null))
        {
            if (element is not null && !old.Contains(element))
            {
                added.Add(element);
                continue;
            }

            int kept = element is null ? read.Length : Array.FindIndex(read, next, one => ReferenceEquals(one, element));
            if (kept > next || added.Count > 0)
            {
                ranges.Add(new ListRange(next, kept - next, added));
                added = [];
            }

            next = kept + 1;
        }

        return ranges;
    }

    private static void WriteSplice(Utf8JsonWriter json, int length, List<ListRange> ranges)
    {
        json.WriteNumber("length", length);
        json.WriteStartArray("ranges");
        foreach ((int at, int removed, List<Item> added) in ranges)
        {
            json.WriteStartArray();
            json.WriteNumberValue(at);
            json.WriteNumberValue(removed);
            added.ForEach(element => CollectionWriter.WriteItem(json, element));
            json.WriteEndArray();
        }

        json.WriteEndArray();
    }

    private void AddNames(string operation, byte[][] names)
    {
        if (names.Length > 0)
            Add(operation, "", "values", json => CollectionWriter.WriteNames(json, names));
    }

    private void Add(string name, string path, string member, Action<Utf8JsonWriter> writeValue)
    {
        _operations.Add((name, path, Write));

        void Write(Utf8JsonWriter json)
        {
            json.WritePropertyName(member);
            writeValue(json);
        }
    }

    private readonly record struct ListRange(int At, int Removed, List<Item> Added);
}

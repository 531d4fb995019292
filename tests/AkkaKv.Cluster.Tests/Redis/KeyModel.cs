using System.Globalization;
using System.Text.Json.Nodes;
using AkkaKv.Api.Structures;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>One change in the forms of both protocols.</summary>
/// <param name="Update">Null for a change that only Redis has.</param>
/// <param name="Fits">False when it must be refused.</param>
internal sealed record ModelStep(string Command, Update? Update, bool Fits);

/// <summary>The key "k" as Redis defines it.</summary>
internal sealed class KeyModel(Random random)
{
    // A string has the name "", and the elements of a list have their positions.
    private readonly SortedDictionary<string, string> _items = new(StringComparer.Ordinal);

    public string Type { get; private set; } = "none";

    public (string Command, string Reply) Read => Type switch
    {
        "none" => ("exists k", ":0"),
        "string" => ("get k", $"${_items[""]}"),
        "set" => ("smembers k", ArrayOf(_items.Keys)),
        "list" => ("lrange k 0 -1", ArrayOf(_items.Values)),
        "hash" => ("hgetall k", ArrayOf(_items.SelectMany(one => new[] { one.Key, one.Value }))),
        _ => ("zrange k 0 -1 withscores", ArrayOf(_items.OrderBy(one => NumberOf(one.Value)).SelectMany(one => new[] { one.Key, one.Value }))),
    };

    /// <summary>The names and values in the body of a GET, without the notation of their types.</summary>
    public IEnumerable<string> Shown => Type switch
    {
        "set" => _items.Keys,
        "string" or "list" => _items.Values,
        _ => _items.SelectMany(one => new[] { one.Key, one.Value }),
    };

    /// <summary>Draws a change, and applies it if it fits.</summary>
    public ModelStep Next()
    {
        (string name, int number, var update) = (random.GetString("ab", 1), random.Next(1, 100), new Update());
        string text = random.Next(4) == 0 ? "tea" : $"{number}";
        return random.Next(12) switch
        {
            0 or 1 => new("del k", update.Unset(""), Clear()),
            2 => new($"set k {text}", null, Clear() && Put("string", "", text)),
            3 or 4 => new($"incrby k {number}", update.Increment("", number), Add("string", "", number)),
            5 or 6 => new($"hset k {name} {text}", update.Set($"/{name}", JsonValue.Create(text)), Put("hash", name, text)),
            7 or 8 => new($"hincrby k {name} {number}", update.Increment($"/{name}", number), Add("hash", name, number)),
            9 => new($"sadd k {text}", update.Include("", text), Put("set", text, "")),
            10 => new($"rpush k {text}", update.Push("", JsonValue.Create(text)), Put("list", $"{_items.Count:D4}", text)),

            // In a hash, that path is an ordinary field.
            _ => new($"zincrby k {number} {name}", Type == "hash" ? null : update.Increment($"/$sorted/{name}", number), Add("zset", name, number)),
        };
    }

    private static string ArrayOf(IEnumerable<string> texts) => $"*{texts.Count()} ${string.Join(" $", texts)}";

    private static long? NumberOf(string text) => long.TryParse(text, CultureInfo.InvariantCulture, out long number) ? number : null;

    private bool Clear()
    {
        _items.Clear();
        Type = "none";
        return true;
    }

    private bool Add(string type, string name, int amount) =>
        NumberOf(_items.GetValueOrDefault(name, "0")) is { } number && Put(type, name, $"{number + amount}");

    private bool Put(string type, string name, string text)
    {
        if (Type != "none" && Type != type)
            return false;
        (Type, _items[name]) = (type, text);
        return true;
    }
}

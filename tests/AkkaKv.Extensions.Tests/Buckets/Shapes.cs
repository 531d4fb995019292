using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Numerics;
using System.Text;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using AkkaKv.Api.Buckets;

#pragma warning disable CA1051, CA1852 // Public fields and open types are among the shapes.

namespace AkkaKv.Extensions.Tests.Buckets;

internal record Animal(string Name);

internal record Dog(string Name, string Breed) : Animal(Name);

internal interface IPriced
{
    int Cents { get; }
}

internal sealed record Priced(int Cents) : IPriced;

internal abstract record Vehicle;

internal sealed record Bike(int Gears) : Vehicle;

[JsonDerivedType(typeof(Tree), "tree")]
[JsonDerivedType(typeof(Moss))]
internal record Plant(string Name);

internal sealed record Tree(string Name, int Rings) : Plant(Name);

internal sealed record Moss(string Name, int Spores) : Plant(Name);

internal record Line(string Sku, int Amount);

internal record Purchase(int Count, Animal? Owner, List<Line> Lines)
{
    [JsonIgnore]
    public string Cached { get; init; } = "";
}

internal sealed class Playlist
{
    private readonly List<string> _songs = [];

    public int Plays { get; set; }

    public IReadOnlyList<string> Songs => _songs;

    public Playlist Add(string song)
    {
        _songs.Add(song);
        return this;
    }
}

internal record Box<T>(T Value);

internal sealed class Settable<T>
{
    public T? Value { get; set; }
}

internal sealed class GetOnly<T>(T initial)
{
    public GetOnly()
        : this(default!)
    {
    }

    public T Value { get; } = initial;
}

internal sealed class WithField<T>
{
    public T? Value;
}

internal sealed class Guarded<T>
{
    private T? _value;

    public T? Value => _value;

    public void Set(T value) => _value = value;
}

internal readonly record struct Pair<T>(T First, T Second);

internal sealed record Doubling(int Number)
{
    public int Number { get; } = Number * 2;
}

internal sealed record Trimming(string Text)
{
    public string Text { get; init; } = Text.Trim();
}

internal sealed class Counting
{
    public int Number { get; set => field = value + 1; }
}

internal sealed class Defaulted
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Number { get; set; } = 5;
}

internal sealed class PagedList : List<int>
{
    public int Total { get; set; }
}

internal readonly struct OpaqueId(int number)
{
    public override string ToString() => $"{number}";
}

/// <summary>Shapes that a generated context must treat as reflection does, or refuse.</summary>
[JsonSerializable(typeof(Animal[]))]
[JsonSerializable(typeof(IPriced))]
[JsonSerializable(typeof(Vehicle))]
[JsonSerializable(typeof(List<Plant>))]
[JsonSerializable(typeof(Purchase))]
[JsonSerializable(typeof(Playlist))]
[JsonSerializable(typeof(Box<Doubling>))]
[JsonSerializable(typeof(Box<Trimming>))]
[JsonSerializable(typeof(Box<Counting>))]
[JsonSerializable(typeof(Box<Defaulted>))]
[JsonSerializable(typeof(Box<PagedList>))]
[JsonSerializable(typeof(Box<OpaqueId>))]
[JsonSerializable(typeof(Box<object>))]
[JsonSerializable(typeof(Box<BigInteger>))]
[JsonSerializable(typeof(Box<Vector3>))]
[JsonSerializable(typeof(Box<StringBuilder>))]
[JsonSerializable(typeof(Box<(int, string)>))]
[JsonSerializable(typeof(Box<Stack<int>>))]
[JsonSerializable(typeof(Box<ImmutableArray<double>>))]
[JsonSerializable(typeof(Box<ConcurrentDictionary<string, Animal>>))]
[JsonSerializable(typeof(Box<IReadOnlyList<DateTime>>))]
[JsonSerializable(typeof(Box<ReadOnlyCollection<decimal>>))]
[JsonSerializable(typeof(Box<ArrayList>))]
[JsonSerializable(typeof(Settable<Dictionary<Guid, Pair<float>>>))]
[JsonSerializable(typeof(GetOnly<List<string>>))]
[JsonSerializable(typeof(WithField<Int128>))]
[JsonSerializable(typeof(Guarded<HashSet<char>>))]
[JsonSerializable(typeof(Pair<long?>))]
internal sealed partial class ShapeJson : JsonSerializerContext
{
    public static IValueSerializer<T> SerializerOf<T>(bool isGenerated) => isGenerated
        ? ValueSerializer.Json((JsonTypeInfo<T>)Default.GetTypeInfo(typeof(T))!)
        : ValueSerializer.Json<T>(DefaultJson.Options);

    public static IEnumerable<Type> Types => typeof(ShapeJson).GetProperties()
        .Where(static one => one.PropertyType.IsAssignableTo(typeof(JsonTypeInfo))).Select(static one => one.PropertyType.GenericTypeArguments[0]);
}

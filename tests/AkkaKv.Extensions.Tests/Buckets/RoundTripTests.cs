using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Numerics;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Api.TypedJson;

namespace AkkaKv.Extensions.Tests.Buckets;

public sealed class RoundTripTests(ITestOutputHelper output)
{
    private static readonly JsonSerializerOptions Relaxed = new(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
        Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    private static readonly JsonSerializerOptions Renaming = new() { DictionaryKeyPolicy = JsonNamingPolicy.CamelCase };

    private int _kept;
    private int _refused;

    [Fact]
    public void No_put_of_a_random_type_succeeds_and_reads_back_differently() => TryShapes(seed: 1, types: 250);

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public void Nor_does_one_of_many_more_types() => TryShapes(Random.Shared.Next(), types: 4000);

    [Fact]
    public void A_negative_zero_keeps_its_sign_under_the_default_options()
    {
        IValueSerializer<Box<double>> serializer = ValueSerializer.Json<Box<double>>(DefaultJson.Options);

        double.IsNegative(serializer.Deserialize(serializer.Serialize(new(-0.0))).Value).ShouldBeTrue();
    }

    [Fact]
    public void No_put_through_a_generated_context_succeeds_and_reads_back_differently()
    {
        var shapes = new RandomShapes(new Random(1));

        foreach (Type type in ShapeJson.Types)
            Try(shapes, type, options: null, values: 20);

        output.WriteLine($"seed 1: {_kept} kept, {_refused} refused");
        Math.Min(_kept, _refused).ShouldBeGreaterThan(200);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_refusal_names_the_type_the_member_and_the_cure(bool isGenerated)
    {
        Refusal(new Purchase(1, new Dog("Rex", "collie"), []), "Purchase.Owner", "[JsonDerivedType(typeof(Dog), \"Dog\")] to Animal");
        Refusal(new List<Plant> { new Tree("a", 1), new Moss("b", 2) }, "List<Plant>[1]", "JsonDerivedType(typeof(Moss)");
        Refusal(new Playlist().Add("a"), "Playlist.Songs", "public setter");
        Refusal<IPriced>(new Priced(1), "IPriced", "[JsonDerivedType(typeof(Priced), \"Priced\")] to IPriced");
        Refusal(new Box<Stack<int>>(new([1, 2])), "Box<Stack<Int32>>.Value", "Use a List");
        Refusal(new Box<object>(1), "Box<Object>.Value", "its own type");
        Refusal(new Box<BigInteger>(6), "Box<BigInteger>.Value.IsZero", "JsonConverter for BigInteger");
        Refusal(new Box<Doubling>(new(1)), "Box<Doubling>.Value.Number", "A constructor");
        Refusal(new Box<PagedList>(new() { Total = 1 }), "Box<PagedList>.Value.Total", "side by side");
        Refusal(new Box<ImmutableArray<double>>([1, double.NaN]), "Box<ImmutableArray<Double>>.Value[1]", "AllowNamedFloatingPointLiterals");
        Refusal(new Animal("\ud800"), "Animal.Name", "surrogate");

        void Refusal<T>(T value, string member, string cure)
        {
            string text = Should.Throw<AkkaKvFormatException>(() => ShapeJson.SerializerOf<T>(isGenerated).Serialize(value)).Message;
            text.ShouldStartWith($"{member} would not read back");
            text.ShouldContain(cure);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Ordinary_records_are_not_read_back(bool isGenerated)
    {
        JsonSerializerOptions options = isGenerated ? ShapeJson.Default.Options : DefaultJson.Options;

        IsCertain(new Purchase(1, new Animal("a"), [new Line("a", 1)])).ShouldBeTrue();
        IsCertain(new List<Plant> { new("a"), new Tree("b", 1) }).ShouldBeTrue();
        IsCertain(new Settable<Dictionary<Guid, Pair<float>>> { Value = [] }).ShouldBeTrue();
        IsCertain(new Box<IReadOnlyList<DateTime>>([DateTime.UtcNow])).ShouldBeTrue();
        IsCertain(new Box<Trimming>(new("a"))).ShouldBeFalse();
        IsCertain(new Playlist()).ShouldBeFalse();

        bool IsCertain(object value) => JsonShape.Of(options.GetTypeInfo(value.GetType())).Survives(value);
    }

    [Fact]
    public void Comparers_shared_references_ignored_members_converters_and_clocks_are_exempt()
    {
        var shared = new Line("a", 1);
        var value = new Exempt
        {
            Sorted = new(Comparer<int>.Create((left, right) => right - left)) { 1, 2, 3 },
            Table = new(Enumerable.Range(0, 99).ToDictionary(number => $"{number}"), StringComparer.OrdinalIgnoreCase),
            Twice = new([shared, shared]),
            Tree = JsonNode.Parse("""{"a":[1,null]}"""),
            Secret = "lost",
            Rounded = 1.5,
        };
        IValueSerializer<Exempt> serializer = ValueSerializer.DefaultOf<Exempt>();

        serializer.Deserialize(serializer.Serialize(value)).Sorted.ShouldBe([1, 2, 3]);
    }

    [Fact]
    public void A_type_may_contain_itself_but_a_value_may_not()
    {
        var chain = new Link { Next = new Link() };
        IValueSerializer<Link> serializer = ValueSerializer.DefaultOf<Link>();
        serializer.Deserialize(serializer.Serialize(chain)).Next.ShouldNotBeNull();

        chain.Next.Next = new LongLink();
        Should.Throw<AkkaKvFormatException>(() => serializer.Serialize(chain)).Message.ShouldStartWith("Link.Next.Next ");
        chain.Next.Next = chain;
        Should.Throw<AkkaKvFormatException>(() => serializer.Serialize(chain)).Message.ShouldContain("cycle");
    }

    private void TryShapes(int seed, int types)
    {
        output.WriteLine($"seed {seed}");
        var shapes = new RandomShapes(new Random(seed));
        JsonSerializerOptions[] options = [DefaultJson.Options, DefaultJson.Options, JsonSerializerOptions.Default, Relaxed, Renaming];

        for (int number = 0; number < types; number++)
            Try(shapes, shapes.NextType(number % 3), options[number % options.Length], values: 6);

        output.WriteLine($"{_kept} kept, {_refused} refused");
        Math.Min(_kept, _refused).ShouldBeGreaterThan(types);
    }

    private void Try(RandomShapes shapes, Type type, JsonSerializerOptions? options, int values) => typeof(RoundTripTests)
        .GetMethod(nameof(TryValues), BindingFlags.NonPublic | BindingFlags.Instance)!.MakeGenericMethod(type)
        .Invoke(this, BindingFlags.DoNotWrapExceptions, null, [Enumerable.Range(0, values).Select(_ => shapes.NextValue(type)), options], null);

    // A refusal must be right too: the plain serializer fails, or returns another value.
    private void TryValues<T>(IEnumerable<object?> values, JsonSerializerOptions? options)
    {
        IValueSerializer<T> serializer = options is null ? ShapeJson.SerializerOf<T>(isGenerated: true) : ValueSerializer.Json<T>(options);
        foreach (T value in values.OfType<T>())
        {
            string put = RandomShapes.Show(value);
            if (Record.Exception(() => serializer.Serialize(value)) is { } refusal)
            {
                _refused++;
                refusal.ShouldBeOfType<AkkaKvFormatException>($"{typeof(T)}: {refusal}");
                string? read = null;
                options ??= ShapeJson.Default.Options;
                _ = Record.Exception(() => read = RandomShapes.Show(JsonSerializer.Deserialize<T>(JsonSerializer.Serialize(value, options), options)));
                read.ShouldNotBe(put, $"{typeof(T)}: {refusal}");
                continue;
            }

            _kept++;
            RandomShapes.Show(serializer.Deserialize(serializer.Serialize(value))).ShouldBe(put, $"{typeof(T)}");
        }
    }

    private class Link
    {
        public Link? Next { get; set; }
    }

    private sealed class LongLink : Link;

    private sealed class Exempt
    {
        private readonly long _born = TimeProvider.System.GetTimestamp();

        public required SortedSet<int> Sorted { get; init; }

        public required ConcurrentDictionary<string, int> Table { get; init; }

        public required Queue<Line> Twice { get; init; }

        public JsonNode? Tree { get; init; }

        [JsonIgnore]
        public string? Secret { get; init; }

        [JsonConverter(typeof(Rounding))]
        public double Rounded { get; init; }

        public TimeSpan Age => TimeProvider.System.GetElapsedTime(_born);
    }

    private sealed class Rounding : JsonConverter<double>
    {
        public override double Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetDouble();

        public override void Write(Utf8JsonWriter writer, double value, JsonSerializerOptions options) => writer.WriteNumberValue(Math.Round(value));
    }
}

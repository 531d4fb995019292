using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using AkkaKv.Api;
using AkkaKv.Api.Buckets;

namespace AkkaKv.Extensions.Tests.Buckets;

/// <summary>JSON is written with single quotes here.</summary>
public sealed class RewriteTests
{
    private const string A = "{'Sku':'a','Amount':1,'x':1}";
    private const string B = "{'Sku':'b','Amount':1,'x':2}";

    [Theory]
    [InlineData($"[{A},{B}]", "b1 a1", $"[{B},{A}]")]
    [InlineData($"[{A},{B}]", "b1", $"[{B}]")]
    [InlineData($"[{A},{B}]", "c1 a1 b1", $"[{{'Sku':'c','Amount':1}},{A},{B}]")]
    [InlineData($"[{A},{B}]", "a2 b3", "[{'Sku':'a','Amount':2,'x':1},{'Sku':'b','Amount':3,'x':2}]")]
    [InlineData($"[{A},{B}]", "b3", "[{'Sku':'b','Amount':3,'x':2}]")]
    [InlineData($"[{A},{A}]", "a1", $"[{A}]")]
    [InlineData($"[{A},{{'Sku':'b','Amount':1}}]", "a1 c1", $"[{A},{{'Sku':'c','Amount':1}}]")]
    [InlineData($"[{A},{B}]", "b1 c1", null)]
    [InlineData($"[{A},{B}]", "c1 b1", null)]
    [InlineData($"[{A},{B}]", "b2 a2", null)]
    [InlineData($"[{A},{{'Sku':'a','Amount':1,'x':2}}]", "a1", null)]
    public void Elements_keep_their_unknown_members_or_the_write_throws(string stored, string lines, string? expected)
    {
        List<Line> next = [.. lines.Split(' ').Select(line => new Line(line[..1], line[1] - '0'))];
        foreach (bool isGenerated in (bool[])[false, true])
        {
            string Write() => Rewrite(ShapeJson.SerializerOf<List<Line>>(isGenerated), _ => next, stored);
            if (expected is null)
                Should.Throw<AkkaKvFormatException>(Write).Message.ShouldContain("unclear");
            else
                Write().ShouldBe(expected);
        }
    }

    [Fact]
    public void Unknown_members_stay_in_dictionaries_and_sets_and_go_with_their_object()
    {
        Rewrite<Dictionary<string, Line>>(old => new() { ["b"] = old["b"] with { Amount = 2 } }, $"{{'a':{A},'b':{B}}}")
            .ShouldBe("{'b':{'Sku':'b','Amount':2,'x':2}}");
        Rewrite<HashSet<Line>>(old => [.. old.Reverse()], $"[{A},{B}]").ShouldBe($"[{B},{A}]");
        Rewrite<Line[][]>(old => [[old[0][0] with { Amount = 2 }]], $"[[{A}]]").ShouldBe("[[{'Sku':'a','Amount':2,'x':1}]]");
        Rewrite<Box<Line?>>(_ => new(null), $"{{'Value':{A},'big':1e999}}").ShouldBe("{'Value':null,'big':1e999}");
    }

    [Fact]
    public void A_discriminator_stays_first()
    {
        Rewrite<Plant>(old => old with { Name = "b" }, "{'$type':'tree','x':1,'Rings':3,'Name':'a'}").ShouldBe("{'$type':'tree','x':1,'Rings':3,'Name':'b'}");
        Rewrite<Animal>(_ => new("b"), "{'$type':'dog','Name':'a','x':1}").ShouldBe("{'$type':'dog','Name':'b','x':1}");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_discriminator_may_be_stored_last(bool isGenerated) =>
        Rewrite(ShapeJson.SerializerOf<List<Plant>>(isGenerated), old => [(Tree)old[0] with { Name = "b" }], "[{'Rings':3,'Name':'a','x':1,'$type':'tree'}]")
            .ShouldBe("[{'$type':'tree','Rings':3,'Name':'b','x':1}]");

    [Fact]
    public void The_cases_of_a_union_keep_their_unknown_members()
    {
        Rewrite<Lines>(old => new((List<Line>)[new("c", 1), .. (List<Line>)old.Value!]), $"[{A},{B}]").ShouldBe($"[{{'Sku':'c','Amount':1}},{A},{B}]");
        Rewrite<Box<Lines>>(_ => new(new(new Line("a", 2))), $"{{'Value':{A}}}").ShouldBe("{'Value':{'Sku':'a','Amount':2,'x':1}}");
        Rewrite<Lines>(_ => new("none"), $"[{A}]").ShouldBe("'none'");
    }

    [Fact]
    public void A_wrapper_of_a_JSON_serializer_keeps_unknown_members_or_throws()
    {
        IValueSerializer<Line> json = ValueSerializer.DefaultOf<Line>();
        var prefixed = new Wrapper<Line>(line => "v1"u8.ToArray().Concat(json.Serialize(line).ToArray()).ToArray(), bytes => json.Deserialize(bytes[2..]));
        var joined = new Wrapper<Line[]>(
            lines => lines.SelectMany(line => json.Serialize(line).ToArray().Append((byte)';')).ToArray(),
            bytes => [.. Encoding.UTF8.GetString(bytes.Span).Split(';')[..^1].Select(one => json.Deserialize(Encoding.UTF8.GetBytes(one)))]);

        Rewrite(prefixed, old => old with { Amount = 2 }, $"v1{A}", "unreadable").ShouldBe("v1{'Sku':'a','Amount':2,'x':1}");
        Rewrite(joined, old => old[1..], "{'Sku':'a','Amount':1};{'Sku':'b','Amount':1};").ShouldBe("{'Sku':'b','Amount':1};");
        Should.Throw<AkkaKvFormatException>(() => Rewrite(joined, old => old[1..], $"{A};{B};")).Message.ShouldContain("erase");
    }

    [Fact]
    public void A_member_that_the_read_has_loaded_is_not_kept()
    {
        var omitting = new JsonSerializerOptions(JsonSerializerDefaults.Web) { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull };

        Rewrite(ValueSerializer.Json<Box<string?>>(omitting), _ => new(null), "{'VALUE':'a','x':1}").ShouldBe("{'x':1}");
        Rewrite<Open>(_ => new() { Rest = new() { ["y"] = JsonElement.Parse("3") } }, "{'x':1, 'y':2}").ShouldBe("{'y':3}");
        Rewrite<JsonObject>(_ => [], "{'x': 1}").ShouldBe("{}");
    }

    [Fact]
    public void An_unchanged_value_keeps_what_its_type_cannot_hold()
    {
        Rewrite<Pair<float>>(old => old with { Second = 2 }, "{'First':0.1234567890123,'Second':1}").ShouldBe("{'First':0.1234567890123,'Second':2}");
        Rewrite(ShapeJson.SerializerOf<GetOnly<List<string>>>(isGenerated: true), old => old, "{'Value':['a']}").ShouldBe("{'Value':['a']}");
        Rewrite<Capped>(old => old, "{'Last':[1,2,3]}").ShouldBe("{'Last':[1,2,3]}");
        Should.Throw<AkkaKvFormatException>(() => Rewrite<Capped>(_ => new() { Last = [3, 4] }, "{'Last':[1,2,3]}")).Message.ShouldContain("$.Last");
    }

    [Fact]
    public void A_computed_property_follows_its_members_even_if_the_stored_ones_make_it_throw()
    {
        Rewrite<Summed>(_ => new([5]), "{'Parts':[1],'Total':7}").ShouldBe("{'Parts':[5],'Total':5}");
        Rewrite<Summed>(_ => new([5]), "{'x':1}").ShouldBe("{'x':1,'Parts':[5],'Total':5}");
        Should.Throw<AkkaKvFormatException>(() => Rewrite<Summed>(old => old, "{}")).Message.ShouldStartWith("Summed.Total ");
    }

    [Fact]
    public void A_converter_keeps_the_members_that_it_does_not_read()
    {
        Rewrite<Renamed>(_ => new("b"), "{'new':'a','x':1}").ShouldBe("{'new':'b','x':1}");
        Rewrite<Renamed>(_ => new("b"), "{'old':'a'}").ShouldBe("{'new':'b'}");
    }

    [Fact]
    public void Siblings_that_differ_in_an_unknown_member_cannot_be_merged()
    {
        Rewrite<List<Line>>(old => [.. old, new("b", 1)], $"[{A}]", $"[{B}]", "no JSON").ShouldBe($"[{A},{B}]");
        Should.Throw<AkkaKvFormatException>(() => Rewrite<Line>(old => old, A, B)).Message.ShouldContain("siblings differ in $.x");
    }

    [Fact]
    public void Unknown_members_cannot_be_kept_among_numbered_references()
    {
        IValueSerializer<Settable<int>> serializer = ValueSerializer.Json<Settable<int>>(new JsonSerializerOptions { ReferenceHandler = ReferenceHandler.Preserve });

        Rewrite(serializer, _ => new() { Value = 2 }, "{'Value':1}").ShouldBe("{'$id':'1','Value':2}");
        Should.Throw<AkkaKvFormatException>(() => Rewrite(serializer, old => old, "{'$id':'1','Value':1,'x':{'$ref':'1'}}"));
    }

    internal static void ShouldBeJson(string actual, string expected) =>
        JsonNode.DeepEquals(JsonNode.Parse(actual), JsonNode.Parse(expected)).ShouldBeTrue(actual);

    private static string Rewrite<T>(Func<T, T> update, params string[] stored) => Rewrite(ValueSerializer.DefaultOf<T>(), update, stored);

    private static string Rewrite<T>(IValueSerializer<T> serializer, Func<T, T> update, params string[] stored)
    {
        (var codec, EntryKey key) = (new ValueCodec<T>(serializer), EntryKey.FromText("bucket", "key"));
        ReadOnlyMemory<byte>[] read = [.. stored.Select(text => Encoding.UTF8.GetBytes(text.Replace('\'', '"')))];
        return Encoding.UTF8.GetString(codec.Rewrite(key, update(codec.Decode(key, read[0])), read).Span).Replace('"', '\'');
    }

    internal union Lines(string, Line, List<Line>);

    private sealed class Wrapper<T>(Func<T, byte[]> write, Func<ReadOnlyMemory<byte>, T> read) : IValueSerializer<T>
    {
        public string ContentType => "application/octet-stream";

        public ReadOnlyMemory<byte> Serialize(T value) => write(value);

        public T Deserialize(ReadOnlyMemory<byte> bytes) => read(bytes);
    }

    private sealed record Summed(int[] Parts)
    {
        public int Total => Parts.Sum();
    }

    private sealed class Capped
    {
        public int[] Last { get; set => field = [.. value.TakeLast(2)]; } = [];
    }

    private sealed class Open
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Rest { get; set; }
    }

    [JsonConverter(typeof(RenamedConverter))]
    private sealed record Renamed(string Text);

    private sealed class RenamedConverter : JsonConverter<Renamed>
    {
        public override Renamed Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            JsonNode.Parse(ref reader) is { } json ? new((string)(json["old"] ?? json["new"])!) : throw new JsonException();

        public override void Write(Utf8JsonWriter writer, Renamed value, JsonSerializerOptions options) =>
            new JsonObject { ["new"] = value.Text }.WriteTo(writer);
    }
}

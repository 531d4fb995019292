using System.Text;
using AkkaKv.Cli.Load;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Tests.Load;

public sealed class RecordReaderTests
{
    [Fact]
    public void A_json_lines_value_is_the_lines_bytes_as_they_stand()
    {
        var items = JsonLines("{\"id\": \"a\",  \"x\":1 }\r\n\n   \n{\"x\":[{\"id\":9}],\"id\":42}");

        items.Select(each => each.Key).ShouldBe(["a", "42"]);
        items.Select(each => each.Line).ShouldBe([1L, 4L]);
        Text(items[0]).ShouldBe("{\"id\": \"a\",  \"x\":1 }");
        Text(items[1]).ShouldBe("{\"x\":[{\"id\":9}],\"id\":42}");
    }

    [Theory]
    [InlineData("{\"x\":1}", "it has no field 'id'")]
    [InlineData("{\"id\":null}", "neither a string nor a number")]
    [InlineData("{\"id\":{\"id\":1}}", "neither a string nor a number")]
    [InlineData("{\"id\":\"\"}", "is empty")]
    [InlineData("[1]", "not a JSON object")]
    [InlineData("{\"id\":\"a\"", "not JSON")]
    [InlineData("{\"id\":\"a\"} trailing", "not JSON")]
    [InlineData("nonsense", "not JSON")]
    public void A_malformed_line_is_reported_with_its_reason_and_reading_continues(string line, string reason)
    {
        var items = JsonLines(line + "\n{\"id\":\"next\"}\n");

        items.Count.ShouldBe(2);
        items[0].Problem.ShouldNotBeNull().ShouldContain(reason);
        items[0].Line.ShouldBe(1);
        Encoding.UTF8.GetString(items[0].Source.Span).ShouldBe(line);
        items[1].Key.ShouldBe("next");
    }

    [Fact]
    public void Bytes_that_are_not_utf8_end_the_reading_also_after_a_byte_order_mark()
    {
        byte[] bytes = [.. "\uFEFF{\"id\":\"a\",\"x\":\""u8, 0xC3, 0x28, .. "\"}\n{\"id\":\"b\"}"u8];

        Should.Throw<UsageException>(() => new JsonLinesReader(TextSource.Open(new MemoryStream(bytes)), "id", 1000).Read().ToList())
            .Message.ShouldContain("not valid text (C3)");
    }

    [Fact]
    public void A_byte_order_mark_is_passed_over()
    {
        byte[] bytes = [0xEF, 0xBB, 0xBF, .. "{\"id\":\"a\"}"u8];

        new JsonLinesReader(TextSource.Open(new MemoryStream(bytes)), "id", 1000).Read().ToList().ShouldHaveSingleItem().Key.ShouldBe("a");
    }

    [Fact]
    public void A_line_beyond_the_bound_is_malformed_and_the_next_is_read()
    {
        string longer = "{\"id\":\"" + new string('x', 300_000) + "\"}";

        var items = JsonLines(longer + "\n{\"id\":\"b\"}", recordBytesMax: 100_000);

        items[0].Problem.ShouldNotBeNull().ShouldContain("longer than 100000 bytes");
        items[0].IsCut.ShouldBeTrue();
        items[1].Key.ShouldBe("b");
        items[1].Line.ShouldBe(2);
    }

    [Fact]
    public void Csv_follows_rfc_4180()
    {
        var items = Csv("id,name,note\r\n1,\"Doe, Jane\",\"she said \"\"hi\"\"\"\r\n2,two,\"line one\r\nline two\"\r\n\r\n3,,\n4,Grüße,x");

        items.ShouldAllBe(each => each.Problem == null);
        items.Select(Text).ShouldBe(
        [
            "{\"id\":\"1\",\"name\":\"Doe, Jane\",\"note\":\"she said \\\"hi\\\"\"}",
            "{\"id\":\"2\",\"name\":\"two\",\"note\":\"line one\\r\\nline two\"}",
            "{\"id\":\"3\",\"name\":\"\",\"note\":\"\"}",
            "{\"id\":\"4\",\"name\":\"Grüße\",\"note\":\"x\"}",
        ]);
        items.Select(each => each.Line).ShouldBe([2L, 3L, 6L, 7L]);
    }

    [Theory]
    [InlineData("1", "it has 1 fields, but the header has 2")]
    [InlineData("1,2,3", "it has 3 fields")]
    [InlineData("1,a\"b", "has a quote but does not begin with one")]
    [InlineData("1,\"a\"b", "has text after its closing quote")]
    [InlineData(",x", "is empty")]
    public void A_malformed_csv_record_is_reported_and_reading_continues(string record, string reason)
    {
        var items = Csv($"id,x\n{record}\n9,z\n");

        items.Count.ShouldBe(2);
        items[0].Problem.ShouldNotBeNull().ShouldContain(reason);
        items[0].Line.ShouldBe(2);
        items[1].Key.ShouldBe("9");
    }

    [Fact]
    public void A_quote_that_is_never_closed_is_named_with_the_line_it_began_on()
    {
        var items = Csv("id,x\n1,ok\n2,\"open\n3,ok\n");

        items[0].Key.ShouldBe("1");
        items[1].Problem.ShouldNotBeNull().ShouldContain("never closed");
        items[1].Line.ShouldBe(3);
    }

    [Fact]
    public void A_csv_record_beyond_the_bound_is_malformed_and_the_next_is_read()
    {
        var items = Csv("id,x\n1," + new string('y', 500) + "\n2,ok\n", recordBytesMax: 100);

        items[0].Problem.ShouldNotBeNull().ShouldContain("longer than 100 bytes");
        items[1].Key.ShouldBe("2");
    }

    [Theory]
    [InlineData("", "is empty")]
    [InlineData("a,b\n1,2", "no such field. Its fields are a, b")]
    [InlineData("id,id\n1,2", "names a field twice")]
    public void A_csv_file_without_a_usable_header_is_refused(string text, string reason) =>
        Should.Throw<UsageException>(() => Csv(text)).Message.ShouldContain(reason);

    [Fact]
    public void Csv_lines_may_end_in_carriage_returns_alone()
    {
        var items = Csv("id,x\r1,\"a\rb\nc\"\r\r2,b\n\r3,c");

        items.Select(each => (each.Line, each.Key!)).ShouldBe([(2L, "1"), (6L, "2"), (8L, "3")]);
        Text(items[0]).ShouldBe("{\"id\":\"1\",\"x\":\"a\\rb\\nc\"}");
    }

    [Theory]
    [InlineData("id,x", "\n", "1,pay 100\r000 by Friday")]
    [InlineData("id,x", "\n", "1,pay 100\r\n000 by Friday")]
    [InlineData("id,x", "\r\n", "1,pay 100\n000 by Friday")]
    [InlineData("id,x", "\r", "1,pay 100\n000 by Friday")]
    [InlineData("id,x", "\r\n", "1,pay\r\r100\r000, by, Friday")]
    [InlineData("id,x", "\n", "1\r2\r3,pay")]
    [InlineData("id,x", "\n", "1,\"two\nlines\"\rmore")]
    [InlineData("id", "\n", "1\r2")]
    public void No_piece_of_a_record_with_a_stray_line_end_is_loaded(string header, string end, string record)
    {
        string file = string.Join(end, header, header.Replace('d', '7'), record, header.Replace('d', '9'));

        foreach (int bufferChars in new[] { 1, 1000 })
        {
            List<LoadItem> items = [.. new CsvReader(new TextSource(new StringReader(file), bufferChars), "id", 1000).Read()];

            items.Select(each => each.Key).ShouldBe(["i7", null, "i9"]);
            items[1].Problem.ShouldNotBeNull().ShouldContain("outside quotes");
            Encoding.UTF8.GetString(items[1].Source.Span).ShouldBe(record);
        }
    }

    [Fact]
    public void Whole_records_may_have_different_line_ends() =>
        Csv("id,x\r\n1,a\n2,b\r3,c\r\r\nbad\r\n4,d\n").Select(each => each.Key).ShouldBe(["1", "2", "3", null, "4"]);

    [Fact]
    public void A_header_is_found_in_text_that_arrives_in_pieces()
    {
        var source = new TextSource(new StringReader("Title\n\"two\nlines\";id\na;1\n"), bufferChars: 2);

        Text(new CsvReader(source, "id", 100).Read().ToList().ShouldHaveSingleItem()).ShouldBe("{\"two\\nlines\":\"a\",\"id\":\"1\"}");
    }

    [Fact]
    public void The_header_of_a_second_file_is_no_record()
    {
        var items = Csv("id,x\n1,a\n\uFEFFid,x\n2,b\nid,x\n");

        items.Select(each => each.Key).ShouldBe(["1", null, "2", null]);
        items[1].Problem.ShouldNotBeNull().ShouldContain("repeats the header");
    }

    [Fact]
    public void Csv_agrees_with_a_dumb_writer()
    {
        const int seed = 20261122;
        var random = new Random(seed);
        string[] pieces = ["a", ",", "\"", "\n", "\r\n", "é", " ", "x\"y", ""];
        for (int round = 0; round < 200; round++)
        {
            string[][] rows = [.. Enumerable.Range(0, 5).Select(row => new[] { $"k{row}", string.Concat(Enumerable.Range(0, 4).Select(_ => pieces[random.Next(pieces.Length)])) })];
            string file = "id,x\n" + string.Concat(rows.Select(row => $"{row[0]},\"{row[1].Replace("\"", "\"\"", StringComparison.Ordinal)}\"\n"));

            var items = Csv(file);

            items.Select(each => System.Text.Json.JsonElement.Parse(each.Value.Span).GetProperty("x").GetString())
                .ShouldBe(rows.Select(row => row[1]), $"seed {seed}, round {round}");
        }
    }

    [Theory]
    [InlineData("id,x\n1, a;b ", """{"id":"1","x":" a;b "}""")]
    [InlineData("id; x\n1; \" 1,5 \"", """{"id":"1","x":" 1,5 "}""")]
    [InlineData(",id,\n0,1,", """{"":"0","id":"1"}""")]
    public void Detection_removes_no_data(string file, string value) => Text(Csv(file).ShouldHaveSingleItem()).ShouldBe(value);

    [Fact]
    public void Braces_and_quotes_in_strings_do_not_end_an_indented_object() =>
        JsonLines("{\n \"id\": \"}\\\"\\\\\", \"x\": {}\n}\n{\n \"id\": 2\n}").Select(each => (each.Line, each.Key!))
            .ShouldBe([(1L, "}\"\\"), (4L, "2")]);

    [Fact]
    public void A_character_may_be_split_between_two_reads()
    {
        var csv = new TextSource(new StringReader("id\n😀ü😀😀😀😀"), bufferChars: 3);
        var json = new TextSource(new StringReader("{\"id\":\"😀ü😀😀\"}"), bufferChars: 1);

        new CsvReader(csv, "id", 100).Read().ToList().ShouldHaveSingleItem().Key.ShouldBe("😀ü😀😀😀😀");
        new JsonLinesReader(json, "id", 100).Read().ToList().ShouldHaveSingleItem().Key.ShouldBe("😀ü😀😀");
    }

    private static List<LoadItem> JsonLines(string text, int recordBytesMax = 1_000_000) =>
        [.. new JsonLinesReader(TextSource.Open(new MemoryStream(Encoding.UTF8.GetBytes(text))), "id", recordBytesMax).Read()];

    private static List<LoadItem> Csv(string text, int recordBytesMax = 1_000_000) =>
        [.. new CsvReader(TextSource.Open(new MemoryStream(Encoding.UTF8.GetBytes(text))), "id", recordBytesMax).Read()];

    private static string Text(LoadItem item) => Encoding.UTF8.GetString(item.Value.Span);
}

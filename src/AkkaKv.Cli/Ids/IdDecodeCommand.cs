using System.CommandLine;
using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using AkkaKv.Ids;

namespace AkkaKv.Cli.Ids;

/// <summary><c>akkakv id decode</c>: the parts of a Snowflake id.</summary>
internal sealed class IdDecodeCommand(Terminal terminal, ConnectionFlags connection)
{
    private readonly Argument<string> _id = new("ID") { Description = "A Snowflake id, in decimal." };
    private readonly LayoutFlags _layout = new();

    public Command Build() => new Verb(
        "decode", "Decodes a Snowflake id with the cluster's layout, or without a cluster with a given layout.", RunAsync)
    {
        _id, _layout.All,
    };

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        string text = parse.GetRequiredValue(_id);
        if (!long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long id))
            throw new UsageException($"a Snowflake id must be a whole number from 0 to {long.MaxValue}; found '{text}'");
        Print(parse, _layout.AreGiven(parse) ? Decode(id, _layout.Read(parse)) : await AskAsync(parse, id, cancellation));
        return ExitCode.Ok;
    }

    private async Task<SnowflakeInfo> AskAsync(ParseResult parse, long id, CancellationToken cancellation)
    {
        using var client = connection.Connect(parse);
        return (await client.Ids.DecodeAsync(id, cancellation)).Value;
    }

    private static SnowflakeInfo Decode(long id, SnowflakeLayout layout)
    {
        SnowflakeId parts = SnowflakeId.Decode(id, layout);
        if (parts.UnixMillis > DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())
            throw new UsageException($"{id} would be from after the year 9999 in this layout, so it was made with another one");
        return new SnowflakeInfo(
            id, DateTimeOffset.UnixEpoch.AddMilliseconds(parts.UnixMillis), parts.Datacenter, parts.Machine, parts.Sequence);
    }

    private void Print(ParseResult parse, SnowflakeInfo info)
    {
        string id = info.Id.ToString(CultureInfo.InvariantCulture);
        connection.PrintResult(
            parse,
            new { id, info.Time, info.Datacenter, info.Machine, info.Sequence },
            () => TablePrinter.ForOut(terminal).Print(
                ["ID", "TIME", "DATACENTER", "MACHINE", "SEQUENCE"],
                [[id, IdErrors.Moment(info.Time.ToUnixTimeMilliseconds()), $"{info.Datacenter}", $"{info.Machine}", $"{info.Sequence}"]]));
    }
}

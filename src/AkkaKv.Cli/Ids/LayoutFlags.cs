using System.CommandLine;
using System.Globalization;
using AkkaKv.Arguments;
using AkkaKv.Cli.Shell;
using AkkaKv.Ids;

namespace AkkaKv.Cli.Ids;

/// <summary>A layout of Snowflake ids, as flags.</summary>
internal sealed class LayoutFlags
{
    private readonly Option<int?> _time = Bits("--time-bits", "Bits of milliseconds. Default 41.");
    private readonly Option<int?> _datacenter = Bits("--datacenter-bits", "Bits of the datacenter. Default 5.");
    private readonly Option<int?> _machine = Bits("--machine-bits", "Bits of the machine. Default 5.");
    private readonly Option<int?> _sequence = Bits("--sequence-bits", "Bits of the sequence within a millisecond. Default 12.");

    private readonly Option<string?> _epoch = CheckedOption.Text(
        "--epoch", "DATE|MILLIS", "The start of the time: a date such as 2026-01-01, or milliseconds since 1970. Default 2026-01-01.");

    public Symbol[] All => [_time, _datacenter, _machine, _sequence, _epoch];

    public bool AreGiven(ParseResult parse) => All.Cast<Option>().Any(parse.IsGiven);

    /// <summary>The checked layout; options that are not given have the default.</summary>
    public SnowflakeLayout Read(ParseResult parse)
    {
        SnowflakeLayout usual = SnowflakeLayout.Default;
        var layout = new SnowflakeLayout
        {
            TimeBits = parse.GetValue(_time) ?? usual.TimeBits,
            DatacenterBits = parse.GetValue(_datacenter) ?? usual.DatacenterBits,
            MachineBits = parse.GetValue(_machine) ?? usual.MachineBits,
            SequenceBits = parse.GetValue(_sequence) ?? usual.SequenceBits,
            EpochUnixMillis = parse.GetValue(_epoch) is { } epoch ? ParseEpoch(epoch) : usual.EpochUnixMillis,
        };
        return layout.Faults() is { Count: > 0 } faults ? throw new UsageException(string.Join(" ", faults)) : layout;
    }

    private static long ParseEpoch(string text)
    {
        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long millis))
            return millis;
        const DateTimeStyles Utc = DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal;
        if (DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, Utc, out DateTimeOffset moment))
            return moment.ToUnixTimeMilliseconds();
        throw new UsageException($"--epoch must be a date such as 2026-01-01, or milliseconds since 1970; found '{text}'");
    }

    private static Option<int?> Bits(string name, string description) => new(name) { Description = description, HelpName = "BITS" };
}

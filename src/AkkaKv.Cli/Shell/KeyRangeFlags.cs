using System.CommandLine;
using AkkaKv.Api;
using AkkaKv.Api.Spelling;

namespace AkkaKv.Cli.Shell;

/// <summary>The bucket, the prefix and the range of the keys to list or count.</summary>
internal sealed class KeyRangeFlags
{
    private readonly KeyQueryFlags _query = new();
    private readonly Option<string?> _from = new("--from") { Description = "Only this key and those after it.", HelpName = "KEY" };
    private readonly Option<string?> _before = new("--before") { Description = "Only the keys before this one.", HelpName = "KEY" };

    public Symbol[] All => [.. _query.All, _from, _before];

    public KeyQuery Read(ParseResult parse) => _query.Read(parse) with
    {
        From = StrictText.Encode(parse.GetValue(_from) ?? ""),
        Before = StrictText.Encode(parse.GetValue(_before) ?? ""),
    };
}

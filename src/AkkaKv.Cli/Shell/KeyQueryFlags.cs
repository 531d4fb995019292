using System.CommandLine;
using AkkaKv.Api;
using AkkaKv.Api.Spelling;

namespace AkkaKv.Cli.Shell;

/// <summary>The bucket and the prefix of the keys to list or count.</summary>
internal sealed class KeyQueryFlags
{
    private readonly Option<string> _bucket = KeyFlags.BucketOption();
    private readonly Option<string?> _prefix = new("--prefix") { Description = "Only keys that begin with this text.", HelpName = "TEXT" };

    public Symbol[] All => [_bucket, _prefix];

    public KeyQuery Read(ParseResult parse) =>
        new(parse.GetRequiredValue(_bucket)) { Prefix = StrictText.Encode(parse.GetValue(_prefix) ?? "") };
}

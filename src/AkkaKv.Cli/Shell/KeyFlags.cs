using System.CommandLine;
using AkkaKv.Api;

namespace AkkaKv.Cli.Shell;

/// <summary>The bucket and the key.</summary>
internal sealed class KeyFlags
{
    private readonly Argument<string> _key = new("KEY") { Description = "The key: up to 16 KiB of UTF-8." };

    private readonly Option<string> _bucket = BucketOption();

    public static Option<string> BucketOption() => new("--bucket", "-b")
    {
        Description = "The bucket: 1 to 64 of a-z A-Z 0-9 . _ -, after strong: for linearizable keys.",
        HelpName = "NAME",
        DefaultValueFactory = _ => "default",
    };

    public Symbol[] All => [_key, _bucket];

    public EntryKey Read(ParseResult parse)
    {
        string name = parse.GetRequiredValue(_key);
        string bucket = parse.GetRequiredValue(_bucket);

        // An unset variable of a script must not name a key.
        if (name.Length == 0)
            throw new UsageException("the key is empty. The empty key is for Redis clients, and for \"?key=\" of HTTP");
        if (bucket.Length == 0)
            throw new UsageException("a bucket's name has 1 to 64 characters, this one is empty");
        return EntryKey.FromText(bucket, name);
    }
}

using System.CommandLine;
using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Arguments;

namespace AkkaKv.Cli.Shell;

/// <summary>How many replicas a request involves.</summary>
internal sealed class QuorumFlags
{
    private readonly Option<int?> _n = NewN();
    private readonly Option<int?> _r = NewR();
    private readonly Option<int?> _w = NewW();

    private readonly Option<string?> _quorum = CheckedOption.Choice<string?>(
        "--quorum", "strict|sloppy", "strict: only the key's owners count. sloppy: a healthy node may stand in for an owner that is down.");

    private readonly Option<TimeSpan?> _timeout =
        DurationOption.Of("--timeout", "The request's deadline in the cluster, such as 500ms or 2s.");

    public static Option<int?> NewN() =>
        CheckedOption.Optional<int?>("--n", "N", "Replicas of the key. Default: the bucket's, else the cluster's.");

    public static Option<int?> NewR() => Counting("--r", "R", "Replies a read waits for, or local.");

    public static Option<int?> NewW() => Counting("--w", "W", "Acknowledgements a write waits for, or local, or each.");

    public Symbol[] All => [_n, _r, _w, _quorum, _timeout];

    public RequestOptions Read(ParseResult parse)
    {
        QuorumMode? mode = EnumText.TryParse(parse.GetValue(_quorum), out QuorumMode named) ? named : null;
        return new RequestOptions(parse.GetValue(_n), parse.GetValue(_r), parse.GetValue(_w), mode, parse.GetValue(_timeout));
    }

    private static Option<int?> Counting(string name, string helpName, string description) => new(name)
    {
        Description = description,
        HelpName = helpName,
        CustomParser = result =>
        {
            string text = result.Tokens[0].Value;
            int? quorum = int.TryParse(text, CultureInfo.InvariantCulture, out int number) ? number : Quorums.Parse(text);
            if (quorum is null)
                result.AddError($"{name} must be a whole number, local or each; found \"{text}\".");
            return quorum;
        },
    };
}

using System.CommandLine;
using System.Globalization;
using AkkaKv.Api;

namespace AkkaKv.Cli.Shell;

/// <summary>How many replicas a request involves.</summary>
internal sealed class QuorumFlags
{
    private readonly Option<int?> _n = NewN();
    private readonly Option<int?> _r = NewR();
    private readonly Option<int?> _w = NewW();

    private readonly Option<string?> _quorum = new("--quorum")
    {
        Description = "strict: only the key's owners count. sloppy: a healthy node may stand in for an owner that is down.",
        HelpName = "strict|sloppy",
    };

    private readonly Option<TimeSpan?> _timeout = new("--timeout")
    {
        Description = "The request's deadline in the cluster, such as 500ms or 2s.",
        HelpName = "DURATION",
        CustomParser = DurationOption.Parse,
    };

    public QuorumFlags()
    {
        _quorum.AcceptOnlyFromAmong("strict", "sloppy");
    }

    public static Option<int?> NewN() => new("--n")
    {
        Description = "Replicas of the key. Default: the bucket's, else the cluster's.",
        HelpName = "N",
    };

    public static Option<int?> NewR() => Counting("--r", "R", "Replies a read waits for, or local.");

    public static Option<int?> NewW() => Counting("--w", "W", "Acknowledgements a write waits for, or local, or each.");

    public void AddTo(Command command)
    {
        command.Options.Add(_n);
        command.Options.Add(_r);
        command.Options.Add(_w);
        command.Options.Add(_quorum);
        command.Options.Add(_timeout);
    }

    public RequestOptions Read(ParseResult parse)
    {
        QuorumMode? mode = parse.GetValue(_quorum) switch
        {
            "strict" => QuorumMode.Strict,
            "sloppy" => QuorumMode.Sloppy,
            _ => null,
        };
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

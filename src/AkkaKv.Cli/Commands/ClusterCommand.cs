using System.CommandLine;
using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Arguments;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Commands;

/// <summary><c>akkakv cluster</c>: shows and changes the members.</summary>
internal sealed class ClusterCommand(Terminal terminal, ConnectionFlags connection)
{
    private readonly Argument<string> _node = new("NODE") { Description = "The member's name." };
    private readonly Argument<string> _newNode = new("NEW") { Description = "The name of the node that replaces it." };
    private readonly Argument<double> _weight = new("WEIGHT") { Description = "Its share of the data relative to the others, 0.1 to 100." };
    private readonly Argument<string> _zone = new("ZONE") { Description = "Its failure zone; '' for no zone." };
    private readonly Argument<string> _replicas = new("N")
    {
        Description = "The replicas of each key, 1 to 15; or those in each datacenter, as in east=3,west=2.",
    };

    private readonly Argument<string> _rule = new Argument<string>("RULE")
    {
        Description = "default, as in a new cluster, refuses unless W is 1 or a node accepts.",
    }.AcceptOnlyFromAmong("refuse", "accept", "default");

    private readonly Option<bool> _dead =
        CheckedOption.Flag("--dead", "The node will never return: the change fetches no data from it and does not wait for it.");
    private readonly Option<bool> _wait = new("--wait") { Description = "Shows the progress until the change is done." };
    private readonly Option<string[]> _gone =
        CheckedOption.Optional<string[]>("--dead", "NAME", "A joining member that will never return; repeat the option for several.");
    private readonly Option<bool> _undo = new("--undo") { Description = "Removes this staged change." };
    private readonly Option<long?> _epoch =
        CheckedOption.Optional<long?>("--epoch", "N", "The epoch of the plan that you have reviewed. Default: the current plan.");
    private readonly Option<bool> _commit = new("--commit") { Description = "Also commits the move, and waits until it is done." };
    private readonly MemberFlags _member = new();

    public Command Build() => new(
        "cluster",
        "Shows and changes the members of the cluster: stage changes with join, leave, replace, move, weight, zone or replicas, "
            + "review the plan, commit.")
    {
        new Verb("status", "Shows the members and the progress of a change.", StatusAsync),
        Staging("join", "Stages a node's join.", JoinOf, [_node, _undo, .. _member.All]),
        Staging("leave", "Stages a member's leave.", LeaveOf, [_node, _dead, _undo]),
        Staging("replace", "Stages the replacement of a member by a new node.", ReplaceOf, [_node, _newNode, _dead, _undo, .. _member.All]),
        Staging("move", "Stages a member's new addresses; no data moves.", MoveOf, [_node, _undo, _commit, .. _member.Addresses]),
        Staging("weight", "Stages a member's new weight.", WeightOf, [_node, _weight, _undo]),
        Staging("zone", "Stages a member's new zone.", ZoneOf, [_node, _zone, _undo, _member.Datacenter]),
        Staging("replicas", "Stages a new N for the cluster; the default R and W follow.", ReplicasOf, [_replicas, _undo]),
        new Verb("plan", "Shows what a commit would move, and between which nodes.", PlanAsync),
        new Verb("commit", "Starts the staged changes.", CommitAsync) { _wait, _epoch },
        new Verb("abort", "Removes the staged changes, or reverts a change before its last phase.", AbortAsync) { _gone },
        new Verb("without-majority", "Chooses at once what commands of Redis and memcached do in a split.", SetRuleAsync) { _rule },
        new RefoundCommand(terminal, connection).Build(),
        new UpgradeCheckCommand(terminal, connection).Build(),
    };

    private Verb Staging(string name, string description, Func<ParseResult, ClusterChange> change, Symbol[] symbols) =>
        new(name, description, (parse, cancellation) => StageAsync(parse, change(parse), cancellation)) { symbols };

    private ClusterChange JoinOf(ParseResult parse) =>
        new(ChangeKind.Join, NodeOf(parse), _member.Read(parse, NodeOf(parse), required: !parse.GetValue(_undo)));

    private ClusterChange LeaveOf(ParseResult parse) => new(ChangeKind.Leave, NodeOf(parse), null, parse.GetValue(_dead));

    private ClusterChange ReplaceOf(ParseResult parse) => new(
        ChangeKind.Replace,
        NodeOf(parse),
        _member.Read(parse, parse.GetRequiredValue(_newNode), required: !parse.GetValue(_undo)),
        parse.GetValue(_dead));

    private ClusterChange MoveOf(ParseResult parse) =>
        new(ChangeKind.Move, NodeOf(parse), _member.ReadAddresses(parse, NodeOf(parse), required: !parse.GetValue(_undo)));

    private ClusterChange WeightOf(ParseResult parse) =>
        new(ChangeKind.Weight, NodeOf(parse), new ClusterMember(NodeOf(parse), Weight: parse.GetValue(_weight)));

    private ClusterChange ZoneOf(ParseResult parse) => new(
        ChangeKind.Zone,
        NodeOf(parse),
        new ClusterMember(NodeOf(parse), Zone: parse.GetRequiredValue(_zone)) { Datacenter = parse.GetValue(_member.Datacenter) });

    private ClusterChange ReplicasOf(ParseResult parse) => ReplicasOf(parse.GetRequiredValue(_replicas));

    private static ClusterChange ReplicasOf(string text) =>
        int.TryParse(text, CultureInfo.InvariantCulture, out int n) ? ClusterChange.OfReplicas(n)
        : DatacenterLayout.Of(text) is not null ? ClusterChange.OfDatacenters(text)
        : throw new UsageException($"N must be a whole number, or {DatacenterLayout.Rule}; found '{text}'");

    private string NodeOf(ParseResult parse) => parse.GetRequiredValue(_node);

    private async Task<int> StatusAsync(ParseResult parse, CancellationToken cancellation)
    {
        using var client = connection.Connect(parse);
        ClusterStatus info = (await client.Admin.StatusAsync(cancellation)).Value;
        connection.PrintResult(parse, info, () => new ClusterPrinter(terminal).Print(info));
        return ExitCode.Ok;
    }

    private async Task<int> StageAsync(ParseResult parse, ClusterChange change, CancellationToken cancellation)
    {
        if (parse.GetValue(_commit))
            return await CommitMoveAsync(parse, change, cancellation);
        using var client = connection.Connect(parse);
        var result = parse.GetValue(_undo)
            ? await client.Admin.UnstageAsync(change.Node, cancellation)
            : await client.Admin.StageAsync(change, cancellation);
        return Answer(parse, result, "'akkakv cluster plan' shows the partitions that move");
    }

    private async Task<int> CommitMoveAsync(ParseResult parse, ClusterChange move, CancellationToken cancellation)
    {
        if (parse.GetValue(_undo))
            throw new UsageException("--commit starts a move and --undo removes it; found both");
        using var client = connection.Connect(parse);
        KvResult<ChangeReceipt> result = await MoveCommit.RunAsync(client.Admin, move, terminal.Error, cancellation);
        int code = Answer(parse, result, "'akkakv cluster abort' restores the old address");
        return result.ValueOrDefault is { } begun
            ? await new ChangeProgress(terminal).FollowAsync(begun.Epoch, client.Admin.StatusAsync, cancellation)
            : code;
    }

    private async Task<int> PlanAsync(ParseResult parse, CancellationToken cancellation)
    {
        using var client = connection.Connect(parse);
        if (!(await client.Admin.PlanAsync(cancellation)).TryGetValue(out ChangePlanInfo? plan, out KvError? error))
            return Answer(parse, error, "");
        var members = (await client.Diagnostics.MembersAsync(cancellation)).Value;
        var answers = await MemberInquiry.AllAsync(client, members, cancellation);
        PlanEstimate estimate = PlanEstimate.Of(plan, answers);
        connection.PrintResult(parse, new { plan, estimate = estimate.Json() }, () => new PlanPrinter(terminal).Print(plan, estimate));
        return ExitCode.Ok;
    }

    private async Task<int> CommitAsync(ParseResult parse, CancellationToken cancellation)
    {
        using var client = connection.Connect(parse);
        if (parse.GetValue(_epoch) is not { } epoch)
        {
            if (!(await client.Admin.PlanAsync(cancellation)).TryGetValue(out ChangePlanInfo? plan, out KvError? error))
                return Answer(parse, error, "");
            epoch = plan.Epoch;
        }

        KvResult<ChangeReceipt> result = await client.Admin.CommitAsync(epoch, cancellation);
        int code = Answer(parse, result, "'akkakv cluster status' shows its progress");
        return result.ValueOrDefault is { } begun && parse.GetValue(_wait)
            ? await new ChangeProgress(terminal).FollowAsync(begun.Epoch, client.Admin.StatusAsync, cancellation)
            : code;
    }

    private async Task<int> AbortAsync(ParseResult parse, CancellationToken cancellation)
    {
        using var client = connection.Connect(parse);
        return Answer(parse, await client.Admin.AbortAsync(parse.GetValue(_gone) ?? [], cancellation), "");
    }

    private async Task<int> SetRuleAsync(ParseResult parse, CancellationToken cancellation)
    {
        using var client = connection.Connect(parse);
        WithoutMajority? choice = EnumText.TryParse(parse.GetRequiredValue(_rule), out WithoutMajority named) ? named : null;
        return Answer(parse, await client.Admin.SetWithoutMajorityAsync(choice, cancellation), "");
    }

    private int Answer(ParseResult parse, KvResult<ChangeReceipt> result, string next)
    {
        if (result.Error is { } error)
            return Refuse(parse, error);
        ChangeReceipt receipt = result.Value;
        if (connection.IsJson(parse))
            PrintJson(done: true, receipt.Detail, receipt.Epoch, ExitCode.Ok);
        else
            TextPrinter.ForOut(terminal).WriteLine(string.Create(CultureInfo.InvariantCulture, $"{receipt.Detail} (epoch "
                + $"{receipt.Epoch}{(next.Length > 0 ? "; " + next : "")})"));
        return ExitCode.Ok;
    }

    private int Refuse(ParseResult parse, KvError error)
    {
        bool isAnswer = error.Outcome == KvOutcome.Indeterminate || error.Code is KvErrorCode.ChangeRefused or KvErrorCode.NoPlan;
        if (!isAnswer)
            return new ErrorPrinter(terminal, connection.IsJson(parse)).Print(error);
        int code = ErrorPrinter.CodeOf(error);
        if (connection.IsJson(parse))
            PrintJson(done: false, error.Detail, 0, code);
        else
            TextPrinter.ForError(terminal).WriteLine($"akkakv: {error.Detail}", Tone.Bad);
        return code;
    }

    private void PrintJson(bool done, string detail, long epoch, int exitCode) =>
        terminal.OutText.WriteLine(JsonText.LineOf(new { done, detail, epoch, exitCode }));
}

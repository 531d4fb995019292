using System.CommandLine;
using AkkaKv.Api;
using AkkaKv.Api.Overview;
using AkkaKv.Arguments;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using AkkaKv.Client;
using AkkaKv.Client.Options;

namespace AkkaKv.Cli.Commands;

/// <summary><c>akkakv cluster refound</c>: gives all survivors the same new configuration. See ADR 90.</summary>
internal sealed class RefoundCommand(Terminal terminal, ConnectionFlags connection)
{
    // Includes the wait for silent members.
    private static readonly TimeSpan SkewMax = TimeSpan.FromMinutes(1);

    private readonly Option<string?> _confirm =
        CheckedOption.Text("--confirm", "ID", "Carries out the plan with this id. Without it, the command only shows the plan.");

    public Command Build() =>
        new Verb("refound", "Founds the cluster from its survivors, after the loss of a majority or a founder.", RunAsync) { _confirm };

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        AkkaKvClientOptions options = connection.Read(parse);
        using AkkaKvClient client = connection.Connect(options);
        Contact[] nodes = await ContactAsync(client, options.Endpoints, cancellation);
        RefoundPlan plan = Unfinished(nodes) ?? NewPlan(nodes, terminal.Time.GetUtcNow());
        string? confirmed = parse.GetValue(_confirm);
        if (confirmed is not null && !confirmed.Equals(plan.ClusterId, StringComparison.OrdinalIgnoreCase))
            throw Refused($"The present plan does not have the id '{confirmed}'. Run the command without --confirm, and review it.");
        long? epoch = confirmed is null ? null : await CarryOutAsync(client, plan, nodes, cancellation);
        if (connection.IsJson(parse))
        {
            JsonText.Print(terminal, new { done = epoch is not null, plan.ClusterId, plan.Survivors, plan.Lost, plan.Risks });
            return ExitCode.Ok;
        }

        Print(plan, isDone: epoch is not null);
        return epoch is { } begun
            ? await new ChangeProgress(terminal).FollowAsync(begun, client.Admin.StatusAsync, cancellation)
            : ExitCode.Ok;
    }

    private static async Task<Contact[]> ContactAsync(AkkaKvClient client, IReadOnlyList<Uri> endpoints, CancellationToken cancellation)
    {
        Contact[] named = await AskAsync(endpoints);
        RefoundState first = (Array.Find(named, static one => one.Result.IsSuccess) ?? named[0]).State;
        Contact[] others = await AskAsync(first.Members
            .Select(static member => Uri.TryCreate(member.Http, UriKind.Absolute, out Uri? url) ? url : null)
            .OfType<Uri>().Except(endpoints));
        return [.. named.Concat(others).Where(one => one.Result.IsSuccess && IsOfSameCluster(one.State))];

        // A node that knows no founding has only the names of the founders.
        bool IsOfSameCluster(RefoundState other) => first.ClusterId.Length == 0
            ? first.Members.Any(member => member.Name == other.Node)
            : ClusterLineage.Of(other.ClusterId) == ClusterLineage.Of(first.ClusterId);

        Task<Contact[]> AskAsync(IEnumerable<Uri> urls) =>
            Task.WhenAll(urls.Select(async url => new Contact(url, await client.RefoundAsync(url, order: null, cancellation))));
    }

    // A survivor that an interrupted command has left behind must not found a cluster of its own.
    private static RefoundPlan? Unfinished(Contact[] nodes)
    {
        RefoundState newest = nodes.MaxBy(static node => node.State.Epoch)!.State;
        string[] survivors = [.. newest.Members
            .Where(member => nodes.Any(node => node.State.Node == member.Name && node.State.StoreId == member.StoreId))
            .Select(static member => member.Name)];
        return nodes.Any(node => survivors.Contains(node.State.Node) && node.State.ClusterId != newest.ClusterId)
            ? new(newest.ClusterId, survivors, [], ["An earlier run was interrupted. This plan finishes it."], newest.Configuration)
            : null;
    }

    private static RefoundPlan NewPlan(Contact[] nodes, DateTimeOffset now)
    {
        RefoundState first = nodes[0].State;
        if (Array.Find(nodes, node => node.State.ClusterId != first.ClusterId && node.State.Epoch > first.Epoch) is { } founder)
            throw Refused($"{founder.State.Node} has founded the cluster again without {first.Node}. Stop {first.Node}.");
        RefoundPlan plan = first.Plan ?? throw Refused($"{first.Node} has no plan. {first.Refusal}");
        string[] running = [.. nodes.Select(static node => node.State.Node)];
        if (plan.Lost.FirstOrDefault(name => running.Contains(name)) is { } alive)
            throw Refused($"{alive} runs, but {first.Node} does not reach it. Check it with 'akkakv status'. To give it up, stop it.");
        if (plan.Survivors.FirstOrDefault(name => !running.Contains(name)) is { } silent)
            throw Refused($"The survivor {silent} does not respond to this command. Add its URL with --endpoint.");
        if (Array.Find(nodes, node => plan.Survivors.Contains(node.State.Node) && node.State.Plan?.ClusterId != plan.ClusterId) is { } odd)
            throw Refused($"{first.Node} and {odd.State.Node} see different survivors. Check their links with 'akkakv status', and retry.");
        if ((plan.MadeAt - now).Duration() > SkewMax)
            throw Refused($"The clock of {first.Node} shows {plan.MadeAt:u}, and this machine's {now:u}. Ids depend on it: correct it.");
        return plan;
    }

    // In the order of names, and each gets the configuration of the one before, so that two runs at once give all the same one.
    private static async Task<long> CarryOutAsync(AkkaKvClient client, RefoundPlan plan, Contact[] nodes, CancellationToken cancellation)
    {
        RefoundState? last = null;
        foreach (string survivor in plan.Survivors)
        {
            Uri url = nodes.First(node => node.State.Node == survivor).Url;
            var order = new RefoundOrder(last?.Configuration ?? plan.Configuration);
            if (!(await client.RefoundAsync(url, order, cancellation)).TryGetValue(out last, out KvError? error))
                throw new AkkaKvException(error with { Detail = $"{survivor}: {error.Detail} The command is safe to repeat." });
        }

        return last!.Epoch;
    }

    private static AkkaKvException Refused(string detail) => new(RequestErrors.ChangeRefused(detail));

    private void Print(RefoundPlan plan, bool isDone)
    {
        var text = TextPrinter.ForOut(terminal);
        text.WriteLine($"Survivors: {string.Join(", ", plan.Survivors)}");
        if (plan.Lost.Count > 0)
            text.WriteLine($"Lost: {string.Join(", ", plan.Lost)}. Keep these stopped. They can join again only with empty directories.");
        foreach (string risk in plan.Risks)
            text.WriteLine($"- {risk}");
        text.WriteLine(isDone
            ? $"The cluster is founded again, with the id {plan.ClusterId}."
            : $"Nothing has changed. To go ahead, which cannot be undone, add --confirm {plan.ClusterId}");
    }

    private sealed record Contact(Uri Url, KvResult<RefoundState> Result)
    {
        public RefoundState State => Result.Value;
    }
}

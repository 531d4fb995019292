using System.Globalization;
using Akka.Actor;
using AkkaKv.Api.Pbm;
using AkkaKv.Core.Coordination;

namespace AkkaKv.Node.Pbm;

/// <summary>The commands that show the actors. They send no message to Akka's, so a blocked one does not delay their list.</summary>
internal static class ActorCommands
{
    private static readonly TimeSpan LoopTimeout = TimeSpan.FromSeconds(10);

    public static Task SystemAsync(CommandCall call)
    {
        ExtendedActorSystem system = call.Target.RunningSystem;
        string version = typeof(ActorSystem).Assembly.GetName().Version!.ToString(3);
        return call.WriteAsync($@"{system.Provider.DefaultAddress} | Akka.NET {version} | up {system.Uptime:d\.hh\:mm\:ss}");
    }

    public static async Task HierarchyAsync(CommandCall call)
    {
        (string start, string levels) = (call[PbmOption.Start] ?? "/user", call[PbmOption.Depth] ?? "4");
        if (!byte.TryParse(levels, NumberStyles.None, CultureInfo.InvariantCulture, out byte depth))
            throw new CommandException(PbmEnd.Invalid, $"--depth must be a whole number from 0 to 255; found \"{levels}\".");
        IActorRef actor = call.Target.RunningSystem.Provider.RootGuardian;
        foreach (string name in start.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            actor = ChildrenOf(actor).FirstOrDefault(child => child.Path.Name == name)
                ?? throw new CommandException(PbmEnd.NotFound, $"There is no actor {start}. List the actors with --start /.");
        }

        await call.ListAsync(PathsFrom(actor, depth), "actors");
        if (call[PbmOption.Start] is null && call.Target.Loops().Count > 0)
            await ListLoopActorsAsync(call);
    }

    // By type, because a node has some actors for each partition.
    private static async Task ListLoopActorsAsync(CommandCall call)
    {
        var asking = Task.WhenAll(call.Target.Loops().Select(static loop => loop.CensusAsync()));
        if (await Task.WhenAny(asking, Task.Delay(LoopTimeout, call.Target.Clock, call.Cancellation)) != asking)
            throw new CommandException(PbmEnd.Unavailable, "An event loop did not respond. Check 'akkakv pbm akkakv status', and retry.");

        // A quorum coordinator ends with its requests. It is listed with zeros before the first request.
        IEnumerable<string> lines = (await asking).SelectMany(static census => census).Append(new(typeof(QuorumCoordinator), default))
            .GroupBy(static count => count.Key.Name, static count => count.Value, StringComparer.Ordinal)
            .Select(static type => $"{type.Key} | {type.Sum(one => one.Running)} running | {type.Sum(one => one.Started)} started");
        await call.WriteAsync("The store's own actors run on the node's event loops, without Akka's mailboxes:");
        await call.ListAsync(lines.Order(StringComparer.Ordinal), "types");
    }

    private static IEnumerable<string> PathsFrom(IActorRef actor, int depth) => (depth == 0 ? [] : ChildrenOf(actor))
        .OrderBy(static child => child.Path.Name, StringComparer.Ordinal)
        .SelectMany(child => PathsFrom(child, depth - 1))
        .Prepend(actor.Path.ToStringWithoutAddress());

    private static IEnumerable<IActorRef> ChildrenOf(IActorRef actor) => (actor as ActorRefWithCell)?.Children ?? [];
}

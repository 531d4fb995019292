using System.Globalization;
using Akka.Actor;
using AkkaKv.Api.Pbm;

namespace AkkaKv.Node.Pbm;

/// <summary>The commands that show the actor system. They send no message, so a blocked actor does not delay them.</summary>
internal static class ActorCommands
{
    public static Task SystemAsync(CommandCall call)
    {
        ExtendedActorSystem system = call.Target.RunningSystem;
        string version = typeof(ActorSystem).Assembly.GetName().Version!.ToString(3);
        return call.WriteAsync($@"{system.Provider.DefaultAddress} | Akka.NET {version} | up {system.Uptime:d\.hh\:mm\:ss}");
    }

    public static Task HierarchyAsync(CommandCall call)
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

        return call.ListAsync(PathsFrom(actor, depth), "actors");
    }

    private static IEnumerable<string> PathsFrom(IActorRef actor, int depth) => (depth == 0 ? [] : ChildrenOf(actor))
        .OrderBy(static child => child.Path.Name, StringComparer.Ordinal)
        .SelectMany(child => PathsFrom(child, depth - 1))
        .Prepend(actor.Path.ToStringWithoutAddress());

    private static IEnumerable<IActorRef> ChildrenOf(IActorRef actor) => (actor as ActorRefWithCell)?.Children ?? [];
}

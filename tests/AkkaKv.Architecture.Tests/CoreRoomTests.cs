using System.Reflection;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Architecture.Tests;

/// <summary>Inside the core: which room may know which, and what none of them may touch.</summary>
public sealed class CoreRoomTests
{
    private static readonly Assembly Core = typeof(Actor).Assembly;

    // Kernel is the ground under all; a room that is not listed fails until someone decides.
    private static readonly Dictionary<string, string[]> Allowed = new(StringComparer.Ordinal)
    {
        ["Kernel"] = [],
        ["Hosting"] = [],
        ["Versions"] = [],
        ["Structures"] = ["Versions"],
        ["Agreement"] = [],
        ["Raft"] = [],
        ["Groups"] = ["Raft", "Ring"],
        ["Leaders"] =
            ["Upgrades", "Transactions", "Gateway", "Coordination", "Hints", "Intents", "Operations", "Registers", "Replica", "Pages", "Trees", "Structures", "Versions", "Groups", "Raft", "Ring", "Hosting"],
        ["Origins"] = ["Upgrades", "Leaders", "Transactions", "Gateway", "Coordination", "Intents", "Operations", "Registers", "Versions", "Groups", "Raft", "Membership", "Ring"],
        ["Replication"] = ["Upgrades", "Leaders", "Purging", "Gateway", "AntiEntropy", "Replica", "Topology", "Versions", "Groups", "Raft", "Membership", "Ring"],
        ["Upgrades"] = ["Recovery", "AntiEntropy", "Coordination", "Intents", "Operations", "Registers", "Replica", "Trees", "Structures", "Versions", "Topology", "Ring"],
        ["Ring"] = [],
        ["Membership"] = [],
        ["Topology"] = ["Agreement", "Ring", "Membership"],
        ["Pages"] = ["Trees", "Structures", "Versions"],
        ["Trees"] = ["Versions"],
        ["Registers"] = ["Intents", "Pages", "Operations", "Structures", "Versions", "Ring"],
        ["Recovery"] = ["AntiEntropy", "Registers", "Replica", "Membership", "Ring"],
        ["Replica"] = ["Intents", "Pages", "Registers", "Trees", "Structures", "Versions", "Ring"],
        ["Hints"] = ["Replica", "Versions", "Membership", "Ring"],
        ["Reaping"] = ["Trees", "Pages", "Registers", "Replica", "Structures", "Versions", "Membership", "Ring"],
        ["AntiEntropy"] = ["Replica", "Trees", "Versions", "Membership", "Ring"],
        ["Transfer"] = ["Topology", "AntiEntropy", "Reaping", "Hints", "Replica", "Versions", "Membership", "Ring"],
        ["Intents"] = ["Operations", "Versions"],
        ["Transactions"] = ["Intents", "Registers", "Operations"],
        ["Backups"] = ["Upgrades", "Leaders", "Groups", "Raft", "Intents", "Coordination", "Operations", "Registers", "Replica", "Structures", "Versions", "Ring"],
        ["Watching"] = ["Topology", "Membership", "Ring"],
        ["Histories"] = ["Watching", "Gateway", "Coordination", "Operations", "Registers", "Replica", "Versions", "Topology", "Membership", "Ring"],
        ["Ids"] = [],
        ["Directories"] = ["Recovery", "AntiEntropy", "Replica", "Topology", "Ids", "Membership", "Ring"],
        ["Purging"] = ["Gateway", "Operations", "Reaping", "Replica", "Registers", "Pages", "Ring"],
        ["Buckets"] = ["Purging", "Gateway", "Coordination", "Replica", "Topology", "Membership", "Ring"],
        ["Expiry"] = ["Gateway", "Coordination", "Reaping", "Replica", "Registers", "Ring"],
        ["Eviction"] = ["Gateway", "Coordination", "Replica", "Operations", "Groups", "Membership", "Ring"],
        ["Coordination"] = ["Operations", "Pages", "Replica", "Ring", "Structures", "Trees", "Versions", "Hints"],
        ["Operations"] = ["Structures", "Versions"],
        ["Gateway"] = ["Replica", "Intents", "Operations", "Registers", "Coordination", "Ring", "Membership", "Versions", "Hints", "AntiEntropy", "Reaping", "Topology"],
        ["Node"] = ["Upgrades", "Origins", "Leaders", "Replication", "Histories", "Directories", "Transactions", "Pages", "Buckets", "Eviction", "Expiry", "Registers", "Watching", "Recovery", "Versions", "Agreement", "Ring", "Membership", "Topology", "Transfer", "Trees", "Replica", "Hints", "AntiEntropy", "Reaping", "Ids", "Coordination", "Gateway"],
    };

    private static readonly string[] BannedTypes =
    [
        "System.Diagnostics.Stopwatch", "System.TimeProvider", "System.Random", "System.HashCode", "System.Console",
        "System.Security.Cryptography.RandomNumberGenerator", "System.Threading.Lock",
    ];

    private static readonly string[] BannedNamespaces =
        ["System.Threading.Tasks", "System.IO", "System.Net", "System.Collections.Concurrent", "System.Diagnostics.Tracing"];

    // The format of Redis's dumps is read from a stream that its caller has opened. Clients must not be able to choose colliding names.
    private static readonly string[] AllowedInCommands =
        ["System.IO.Stream", "System.IO.MemoryStream", "System.IO.IOException", "System.HashCode"];

    private static readonly string[] BannedMembers =
    [
        "System.DateTime.get_Now", "System.DateTime.get_UtcNow", "System.DateTimeOffset.get_Now", "System.DateTimeOffset.get_UtcNow",
        "System.Environment.get_TickCount", "System.Environment.get_TickCount64", "System.Guid.NewGuid",
        "System.Threading.Monitor.Enter", "System.Threading.Monitor.Exit", "System.Threading.Thread.Start", "System.Threading.Thread.Sleep",
        "System.Collections.Generic.Dictionary`2.GetEnumerator", "System.Collections.Generic.Dictionary`2.get_Keys",
        "System.Collections.Generic.Dictionary`2.get_Values", "System.Collections.Generic.HashSet`1.GetEnumerator",
        "System.String.GetHashCode", "System.StringComparer.GetHashCode",
    ];

    [Fact]
    public void Rooms_know_only_the_rooms_below_them()
    {
        var broken = new SortedSet<string>(StringComparer.Ordinal);
        foreach ((Type from, Type to) in IlReferences.Types(Core))
        {
            string? room = RoomOf(from);
            string? other = RoomOf(to);
            if (room is null || other is null || room == other || other == "Kernel")
                continue;
            Allowed.ShouldContainKey(room, $"the room {room} has no place in the arrows: add it to this test and to docs/internals/architecture.md");
            if (!Allowed[room].Contains(other))
                broken.Add($"{room} → {other} ({from.Name} uses {to.Name})");
        }

        broken.ShouldBeEmpty();
    }

    [Fact]
    public void The_core_reads_no_clock_draws_no_randomness_starts_no_thread_and_opens_no_file()
    {
        var broken = new SortedSet<string>(StringComparer.Ordinal);
        foreach ((Type from, Type to) in IlReferences.Types(Core).Concat(IdTypesOfTheCore()))
        {
            if (IsIn(to, "System.IO.Hashing") || (IsIn(from, "AkkaKv.Commands") && AllowedInCommands.Contains(to.FullName)))
                continue;
            if (BannedTypes.Contains(to.FullName) || BannedNamespaces.Any(space => IsIn(to, space)))
                broken.Add($"{from.FullName} uses {to.FullName}");
        }

        broken.ShouldBeEmpty("time, randomness, tasks and I/O reach an actor through its context alone");
    }

    [Fact]
    public void The_core_calls_nothing_whose_answer_differs_between_runs()
    {
        var broken = new SortedSet<string>(StringComparer.Ordinal);
        foreach ((Type from, MethodBase called) in IlReferences.Calls(Core))
        {
            Type? declaring = called.DeclaringType;
            string type = declaring is { IsGenericType: true } ? declaring.GetGenericTypeDefinition().FullName! : declaring?.FullName ?? "";
            if (BannedMembers.Contains($"{type}.{called.Name}"))
                broken.Add($"{from.FullName} calls {type}.{called.Name}");
        }

        broken.ShouldBeEmpty();
    }

    [Fact]
    public void Messages_are_sealed_and_hold_no_setter()
    {
        foreach (Type message in Core.GetTypes().Where(type => type.IsSubclassOf(typeof(Message))))
        {
            message.IsSealed.ShouldBeTrue($"{message.Name} may be in several inboxes at once: seal it");
            message.GetProperties().Where(property => property.SetMethod is { IsPublic: true } set
                    && !set.ReturnParameter.GetRequiredCustomModifiers().Contains(typeof(System.Runtime.CompilerServices.IsExternalInit)))
                .ShouldBeEmpty($"{message.Name} must not change after it was sent");
        }
    }

    // The rules of ids lie in a project of their own, beside a source with threads and files. What the core uses of it, directly or
    // not, must be as pure as the core.
    private static IEnumerable<(Type From, Type To)> IdTypesOfTheCore()
    {
        Assembly ids = typeof(AkkaKv.Ids.SnowflakeRules).Assembly;
        ILookup<Type, Type> uses = IlReferences.Types(ids).ToLookup(use => use.From, use => use.To);
        var open = new Queue<Type>(IlReferences.Types(Core).Select(use => use.To).Where(type => type.Assembly == ids));
        var seen = new HashSet<Type>();
        while (open.TryDequeue(out Type? from))
        {
            if (!seen.Add(from))
                continue;
            foreach (Type to in uses[from])
            {
                yield return (from, to);
                if (to.Assembly == ids)
                    open.Enqueue(to);
            }
        }

        seen.ShouldContain(typeof(AkkaKv.Ids.SnowflakeRules));
    }

    private static string? RoomOf(Type type)
    {
        string space = type.Namespace ?? "";
        return space.StartsWith("AkkaKv.Core.", StringComparison.Ordinal) ? space.Split('.')[2] : null;
    }

    private static bool IsIn(Type type, string space) =>
        type.Namespace == space || (type.Namespace?.StartsWith(space + ".", StringComparison.Ordinal) ?? false);
}

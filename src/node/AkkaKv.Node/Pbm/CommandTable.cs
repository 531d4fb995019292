using System.Diagnostics;
using AkkaKv.Api.Pbm;

namespace AkkaKv.Node.Pbm;

/// <summary>Checks the form of a request, and finds its handler.</summary>
internal static class CommandTable
{
    public static PbmVerb VerbOf(PbmRequest request)
    {
        PbmVerb verb = PbmVerb.All.FirstOrDefault(verb => verb.Name == request.Command)
            ?? throw Invalid($"The command must be one of: {string.Join(", ", PbmVerb.All.Select(static verb => verb.Name))}.");
        Dictionary<string, string> given = request.Options ?? [];

        // An ignored address would make the wrong member leave.
        foreach ((string name, string? value) in given)
        {
            if (verb.Options.All(option => option.Name != name))
                throw Invalid($"--{name} is not an option of '{verb.Name}'.");
            if (string.IsNullOrEmpty(value))
                throw Invalid($"--{name} must have a value.");
        }

        return verb.Options.FirstOrDefault(option => option.IsRequired && !given.ContainsKey(option.Name)) is { } missing
            ? throw Invalid($"'{verb.Name}' needs --{missing.Name}.")
            : verb;
    }

    public static Task RunAsync(CommandCall call) => call.Request.Command switch
    {
        "cluster show" => ClusterCommands.ShowAsync(call),
        "cluster status" => ClusterCommands.StatusAsync(call),
        "cluster leader" => ClusterCommands.LeaderAsync(call),
        "cluster tail" => ClusterCommands.TailAsync(call),
        "cluster leave" => MemberCommands.LeaveAsync(call),
        "cluster join" => MemberCommands.JoinAsync(call),
        "cluster down" => MemberCommands.DownAsync(call),
        "cluster down-unreachable" => MemberCommands.DownUnreachableAsync(call),
        "cluster-sharding regions" => ShardingCommands.RegionsAsync(call),
        "cluster-sharding shards" => ShardingCommands.ShardsAsync(call),
        "cluster-sharding entities" => ShardingCommands.EntitiesAsync(call),
        "cluster-sharding where" => ShardingCommands.WhereAsync(call),
        "actor system" => ActorCommands.SystemAsync(call),
        "actor hierarchy" => ActorCommands.HierarchyAsync(call),
        $"{PbmVerb.Store} status" => StoreCommands.StatusAsync(call),
        $"{PbmVerb.Store} ring" => StoreCommands.RingAsync(call),
        $"{PbmVerb.Store} where" => StoreCommands.WhereAsync(call),
        $"{PbmVerb.Store} hints" => StoreCommands.HintsAsync(call),
        $"{PbmVerb.Store} repair" => StoreCommands.RepairAsync(call),
        $"{PbmVerb.Store} compaction" => StoreCommands.CompactionAsync(call),
        $"{PbmVerb.Store} backup" => StoreCommands.BackupAsync(call),
        var other => throw new UnreachableException($"'{other}' has no handler."),
    };

    private static CommandException Invalid(string text) => new(PbmEnd.Invalid, text);
}

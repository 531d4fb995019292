using System.Text.Json;
using AkkaKv.Api;

namespace AkkaKv.Client.Http;

/// <summary>Reads responses about changes of the members, as tolerant as <see cref="ClusterReader"/>.</summary>
internal static class ChangeReader
{
    public static ClusterStatus Cluster(JsonElement root)
    {
        if (!root.TryGetProperty("phase", out _))
            throw new FormatException("an answer about changes has a phase");
        ClusterStatus status = Parse<ClusterStatus>(root);
        return status with
        {
            ClusterId = status.ClusterId ?? "",
            Members = status.Members ?? [],
            Gone = status.Gone ?? [],
            Staged = status.Staged ?? [],
            Progress = status.Progress ?? [],
            Workers = status.Workers ?? [],
            Waiting = status.Waiting ?? "",
        };
    }

    public static ChangePlanInfo Plan(JsonElement root)
    {
        ChangePlanInfo plan = Parse<ChangePlanInfo>(root);
        return plan with
        {
            Staged = plan.Staged ?? [],
            Moves = plan.Moves ?? [],
            Before = plan.Before ?? [],
            After = plan.After ?? [],
            Warnings = plan.Warnings ?? [],
        };
    }

    public static ChangeReceipt Receipt(JsonElement root)
    {
        ChangeReceipt receipt = Parse<ChangeReceipt>(root);
        return receipt with { Detail = receipt.Detail ?? "" };
    }

    private static T Parse<T>(JsonElement root)
        where T : class => root.Deserialize<T>(JsonSerializerOptions.Web) ?? throw new FormatException("an answer is a JSON object");
}

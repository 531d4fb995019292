using AkkaKv.Api;

namespace AkkaKv.Serving;

/// <summary>Describes a change of the members for the audit log, whether a user or a node asks for it.</summary>
internal static class ChangeAuditText
{
    public static string Stage(ClusterChange change) =>
        $"stage {EnumText.Of(change.Kind)} of {change.Node}{(change.Dead ? " (dead)" : "")} {change.Member}{change.N}{change.Datacenters}"
            .TrimEnd();

    public static string Unstage(string node) => $"unstage {node}";

    public static string Commit(long epoch) => $"commit plan {epoch}";

    public static string Abort(IEnumerable<string> dead) => $"abort, dead [{string.Join(' ', dead)}]";

    public static string Rule(WithoutMajority? choice) => $"without majority: {(choice is { } one ? EnumText.Of(one) : "default")}";
}

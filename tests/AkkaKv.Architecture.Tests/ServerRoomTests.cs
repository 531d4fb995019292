using System.Reflection;

namespace AkkaKv.Architecture.Tests;

/// <summary>What serves clients sees the interfaces of the API and nothing behind them, so that any host can run there.</summary>
public sealed class ServerRoomTests
{
    [Theory]
    [InlineData("AkkaKv.Server")]
    [InlineData("AkkaKv.AspNetCore")]
    [InlineData("AkkaKv.Node")]
    public void Facades_know_only_the_Api(string project)
    {
        Assembly assembly = Assembly.Load(project);
        string[] facades = project switch
        {
            "AkkaKv.Server" => ["AkkaKv.Server.Metrics"],
            "AkkaKv.Node" => ["AkkaKv.Node.Metrics"],
            _ => [project],
        };
        var broken = new SortedSet<string>(StringComparer.Ordinal);
        int seen = 0;
        foreach ((Type from, Type to) in IlReferences.Types(assembly))
        {
            string? facade = facades.FirstOrDefault(space => IsIn(from, space));
            if (facade is null)
                continue;
            seen++;
            bool ours = IsIn(to, "AkkaKv");
            bool isMeter = IsIn(to, "AkkaKv.Node.Metrics");

            // TLS and logins are in front of the API: that project itself references only the API (ADR 62).
            bool isSecurity = project == "AkkaKv.AspNetCore" && IsIn(to, "AkkaKv.Security");
            bool isServing = IsIn(to, "AkkaKv.Serving") || IsIn(to, "AkkaKv.Listeners");
            if (ours && !isMeter && !isSecurity && !isServing && !IsIn(to, "AkkaKv.Api") && !IsIn(to, facade))
                broken.Add($"{from.FullName} uses {to.FullName}");
        }

        broken.ShouldBeEmpty();
        seen.ShouldBeGreaterThan(0, $"{project} has a facade");
    }

    private static bool IsIn(Type type, string space) =>
        type.Namespace == space || (type.Namespace?.StartsWith(space + ".", StringComparison.Ordinal) ?? false);
}

namespace AkkaKv.Architecture.Tests;

/// <summary>Other tests record each request with each kind of credentials. The manual shows only the permissions of those tables.</summary>
public sealed class PermissionPageTests
{
    private const string RewriteVariable = "AKKAKV_REWRITE_PERMISSIONS";

    [Fact]
    public void The_page_has_the_permissions_of_the_recorded_tables()
    {
        string path = Path.Combine(SourceTree.Root, "docs", "reference", "permissions.md");
        string[] routes = SourceTree.Lines("tests/Permissions/http.md"), commands = SourceTree.Lines("tests/Permissions/redis.md");
        int memcached = Array.IndexOf(commands, "## memcached");
        string page = File.ReadAllText(path).Split("\n## ")[0]
            + Section("HTTP", routes.Where(line => !line.StartsWith("| `HEAD", StringComparison.Ordinal)))
            + Section("Redis", commands[..memcached])
            + Section("memcached", commands[memcached..]);

        if (Environment.GetEnvironmentVariable(RewriteVariable) == "1")
            File.WriteAllText(path, page);
        File.ReadAllText(path).ShouldBe(page, $"{RewriteVariable}=1 writes the page");
    }

    private static string Section(string name, IEnumerable<string> lines) => $"\n## {name}\n\n| Needs | Requests |\n|---|---|\n" + string.Concat(
        lines.Where(line => line.StartsWith("| ", StringComparison.Ordinal)).Skip(1)
            .Select(line => line.Split('|', StringSplitOptions.TrimEntries))
            .Where(cells => cells[2] is not ("" or "none"))
            .GroupBy(cells => cells[2], cells => cells[1], StringComparer.Ordinal)
            .Select(group => $"| {group.Key} | {string.Join(", ", group)} |\n"));
}

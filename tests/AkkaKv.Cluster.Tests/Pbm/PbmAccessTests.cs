using System.Net;
using System.Net.Sockets;
using System.Text;
using AkkaKv.Api.Security;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Security;
using AkkaKv.Security.Certificates;

namespace AkkaKv.Cluster.Tests.Pbm;

[Trait(Tier.Name, Tier.Full)]
public sealed class PbmAccessTests : IDisposable
{
    private readonly TempDirectory _work = new();

    public void Dispose() => _work.Dispose();

    [Fact]
    public async Task Each_command_needs_a_login_and_its_permission()
    {
        (CertificateDirectory own, CertificateDirectory foreign) = (Authority("own"), Authority("foreign"));
        own.IssueNode("a");
        await using PbmProgram program = await StartAsync("Security:Certificates", Path.Combine(_work.Path, "own"));
        PbmTool ann = As("AKKAKV_TOKEN", await TokenAsync(program, "operator", "read@carts/eu-"));
        await program.ChangeAsync(new AccessChange(AccessAction.SetUser, "bob"));
        PbmTool bob = As("AKKAKV_CERT", own.IssueClient("bob"));
        string[] commands = [.. (await bob.RunAsync("", "help")).Out.TrimEnd().Split('\n').Select(line => line.Split("  ")[0])];
        commands.Length.ShouldBe(21);
        foreach (string command in commands)
        {
            string options =
                command switch { "cluster down" => "-a a", "akkakv where" => "-k 1", "cluster-sharding where" => "-i 1", _ => "" };
            await bob.ExpectAsync($"{command} {options}", "roles of bob", code: 12);
        }

        foreach (string change in new[] { "leave", "join", "down -a a", "down-unreachable" })
            await ann.ExpectAsync($"cluster {change} --yes", "needs members", code: 12);
        await ann.ExpectAsync("cluster show", "Count");
        await ann.ExpectAsync("akkakv where -b carts -k eu-1", "owner");
        await ann.ExpectAsync("akkakv where -b carts -k us-1", "needs read@carts", code: 12);
        await ann.ExpectAsync($"cluster show --ca {foreign.AuthorityPath}", "TLS", code: 12);
        await program.Pbm.ExpectAsync("cluster show", "--ca", code: 2);
        await program.Pbm.ExpectAsync($"cluster show --ca {own.AuthorityPath}", "no credentials", code: 12);
        await As("AKKAKV_CERT", foreign.IssueClient("admin")).ExpectAsync("cluster show", "certificate", code: 12);
        PbmTool admin = As("AKKAKV_USER", "admin");
        admin.Variables["AKKAKV_PASSWORD"] = "not-the-password";
        await admin.ExpectAsync("cluster show", "is wrong", code: 12);
        admin.Variables["AKKAKV_PASSWORD"] = SecureCluster.AdminPassword;
        await admin.ExpectAsync($"cluster join -y -a {program.Node.Address}", "is up");
        await admin.ExpectAsync("cluster leave -y", "has left");
        await program.Node.System.WhenTerminated.WaitAsync(Wait.Long);
        program.ReadFile("audit.log").ShouldMatch("(?=.*pbm)(?=.*admin).*cluster leave");
        program.ReadFile("audit.log.refused").ShouldMatch("(?=.*bob).*cluster show");

        PbmTool As(string name, string value) =>
            program.Pbm with { Variables = new() { ["AKKAKV_CA"] = own.AuthorityPath, [name] = value } };
    }

    [Fact]
    public async Task A_tail_ends_with_its_login_or_its_client()
    {
        await using PbmProgram program = await StartAsync("Security:Authentication", "true");
        string token = program.Pbm.Variables["AKKAKV_TOKEN"] = await TokenAsync(program, "operator,members");
        await program.JoinAsync(program);
        using RawConnection tail = await RawConnection.TailAsync(program.Pbm.Port, $",\"secret\":\"{token}\"");
        (await RawConnection.TailAsync(program.Pbm.Port, $",\"secret\":\"{token}\"")).Dispose();
        await program.Pbm.WaitForAsync("actor hierarchy -s /system -d 1", "(?s)^(?!.*akkakv-tail.*akkakv-tail).*akkakv-tail");
        await program.ChangeAsync(new AccessChange(AccessAction.RemoveUser, "ann"));
        await tail.ExpectAsync("\"end\":\"denied\"");
    }

    [Theory]
    [InlineData("""{"protocol":"akkakv-pbm/1","tls":false,"login":true}""", "has no TLS", 2)]
    [InlineData("SSH-2.0", "protocol is not", 5)]
    public async Task Another_program_at_the_port_gets_no_token(string greeting, string error, int code)
    {
        using Socket listener = FreePorts.Hold();
        var pbm = new PbmTool(((IPEndPoint)listener.LocalEndPoint!).Port) { Variables = { ["AKKAKV_TOKEN"] = "akv_1_2" } };
        Task refused = pbm.ExpectAsync($"cluster show --ca {Authority("own").AuthorityPath}", error, code);
        using Socket client = await listener.AcceptAsync().WaitAsync(Wait.Long);
        await client.SendAsync(Encoding.UTF8.GetBytes(greeting + "\n"));
        (await client.ReceiveAsync(new byte[1]).WaitAsync(Wait.Long)).ShouldBe(0);
        await refused;
    }

    private static Task<PbmProgram> StartAsync(string setting, string value) => PbmProgram.StartAsync(
        node => (node.Settings[setting], node.Settings["Security:AdminPassword"]) = (value, SecureCluster.AdminPassword));

    private static async Task<string> TokenAsync(PbmProgram program, params string[] grants)
    {
        await program.ChangeAsync(new AccessChange(AccessAction.SetRole, "staff") { Grants = grants });
        await program.ChangeAsync(new AccessChange(AccessAction.SetUser, "ann") { Roles = ["staff"] });
        return (await program.ChangeAsync(new AccessChange(AccessAction.CreateToken, "ann"))).Secret!;
    }

    private CertificateDirectory Authority(string name)
    {
        var files = new CertificateDirectory(Path.Combine(_work.Path, name), TimeProvider.System);
        files.Init();
        return files;
    }
}

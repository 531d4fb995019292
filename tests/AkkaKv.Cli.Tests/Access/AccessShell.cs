using System.Text;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Fakes;

namespace AkkaKv.Cli.Tests.Access;

/// <summary>A user's variables and profiles, and a node with TLS that accepts every login except the token "wrong".</summary>
internal sealed class AccessShell : IDisposable
{
    public const string NewToken = "akv_7_new";

    private const string Created = $$"""{"token":{"id":"7","user":"admin","expiresAt":"2027-01-01T00:00:00Z"},"secret":"{{NewToken}}"}""";

    public AccessShell()
    {
        Store = new FakeStore(Authority.Node) { Before = Answer };
        Variables["AKKAKV_CONFIG_DIR"] = Work.File("profiles");
    }

    public ScratchDirectory Work { get; } = new();

    public TestAuthority Authority { get; } = new();

    public FakeStore Store { get; }

    public Dictionary<string, string> Variables { get; } = [];

    public bool AdminHasPassword { get; set; }

    public string Cluster => $"-e {Store.Url} --ca {Authority.Files.AuthorityPath}";

    public string ProfilePath => Work.File("profiles/default.json");

    public FakeRequest Last => Store.Node.Requests.Last();

    public async Task<CliRun> RunAsync(string arguments, int code = 0, string input = "", string? keys = null)
    {
        CliRun run = await CliRun.RunAsync(arguments.Split(' '), Encoding.UTF8.GetBytes(input), Variables.GetValueOrDefault, keys: keys);
        run.Code.ShouldBe(code, run.Error);
        return run;
    }

    public Task<CliRun> LoginAsync(string token, int code = 0) => RunAsync($"login {Cluster}", code, token + "\n");

    public void Dispose()
    {
        Store.Dispose();
        Authority.Dispose();
        Work.Dispose();
    }

    private FakeAnswer? Answer(FakeRequest request) => (request.Method, request.Path) switch
    {
        _ when request.Header("Authorization") == "Bearer wrong" => new FakeAnswer(401, []),
        ("POST", "/security/login" or "/security") => FakeAnswer.Json(200, Created),
        (_, "/security/whoami") => FakeAnswer.Json(200, """{"name":"ann","grants":["read@carts"]}"""),
        (_, "/security") => FakeAnswer.Json(200, $$"""
            {"users":[{"name":"admin","roles":["admin"],"hasPassword":{{(AdminHasPassword ? "true" : "false")}}}],
             "roles":[],"tokens":[],"revokedCertificates":[]}
            """),
        _ => null,
    };
}

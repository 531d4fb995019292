using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Security.Access;
using AkkaKv.Security.Certificates;

namespace AkkaKv.Tests.Shared;

/// <summary>A real <see cref="AccessControl"/> over a key in memory, with an authority, the user admin, cheap hashes and no delays.</summary>
internal sealed class TestAccess : IDisposable
{
    /// <summary>The password of every user.</summary>
    public const string Password = "correct-horse-battery";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("akkakv-access-");

    private TestAccess(Func<AccessOptions, AccessOptions> change)
    {
        Authority = NewAuthority("own");
        Authority.IssueNode("node-1");
        Certificates = new NodeCertificates(new NodeCertificateOptions(PathOf("own"), "node-1"), Clock);
        var options = new AccessOptions
        {
            RequiresLogin = true, Audit = Events.Enqueue, Certificates = Certificates, PasswordIterations = 1, FailureDelay = TimeSpan.Zero,
            ClusterId = () => Task.FromResult<string?>("first"),
        };
        Access = new AccessControl(change(options), Store, Clock);
    }

    public static RequestSource Source { get; } = new("test", IPAddress.Parse("192.0.2.1"));

    public MemoryRegister Store { get; } = new();

    public SteppedClock Clock { get; } = new();

    public ConcurrentQueue<AuditEvent> Events { get; } = new();

    public CertificateDirectory Authority { get; }

    public NodeCertificates Certificates { get; }

    public AccessControl Access { get; }

    public static async Task<TestAccess> StartAsync(Func<AccessOptions, AccessOptions>? change = null)
    {
        var made = new TestAccess(change ?? (options => options));
        (await made.Access.Admin.SetUpAsync(Password, isReset: false)).Error.ShouldBeNull();
        return made;
    }

    public string PathOf(string name) => Path.Combine(_folder.FullName, name);

    public async Task<KvResult<ILogin>> LoginAsync(string? user, string secret = Password) =>
        await Access.LoginAsync(user, secret, Source, CancellationToken.None);

    /// <summary>Makes a change as admin; throws if it is refused.</summary>
    public async Task<AccessChanged> ChangeAsync(AccessChange change) =>
        (await Access.Admin.ChangeAsync((await LoginAsync("admin")).Value, change, Source)).Value;

    /// <summary>Creates a user with a role of its own, or replaces the grants of that role.</summary>
    public async Task SetUserAsync(string name, params string[] grants)
    {
        await ChangeAsync(new(AccessAction.SetRole, $"of-{name}") { Grants = grants });
        if (Access.Known.Users.All(user => user.Name != name))
            await ChangeAsync(new(AccessAction.SetUser, name) { Password = Password, Roles = [$"of-{name}"] });
    }

    public async Task<string> TokenAsync(string user, long? validSeconds = null) =>
        (await ChangeAsync(new(AccessAction.CreateToken, user) { ValidSeconds = validSeconds })).Secret!;

    public async Task<string> ExpiredTokenAsync(string user)
    {
        string token = await TokenAsync(user, validSeconds: 1);
        Clock.Advance(TimeSpan.FromSeconds(1));
        return token;
    }

    public X509Certificate2 Certificate(string user) => Take(Authority.IssueClient(user));

    public async Task<X509Certificate2> RevokedCertificateAsync(string user)
    {
        X509Certificate2 certificate = Certificate(user);
        await ChangeAsync(new(AccessAction.RevokeCertificate, certificate.SerialNumber));
        return certificate;
    }

    public X509Certificate2 ForeignCertificate(string user) => Take(NewAuthority($"{Guid.NewGuid()}").IssueClient(user));

    public void Dispose() => _folder.Delete(recursive: true);

    private static X509Certificate2 Take(string path)
    {
        var certificate = X509Certificate2.CreateFromPemFile(path);
        File.Delete(path);
        return certificate;
    }

    private CertificateDirectory NewAuthority(string name)
    {
        var authority = new CertificateDirectory(PathOf(name), Clock);
        authority.Init();
        return authority;
    }

    /// <summary>Its time moves only when a test advances it. Its timers are real.</summary>
    internal sealed class SteppedClock : TimeProvider
    {
        private DateTimeOffset _now = System.GetUtcNow();

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override DateTimeOffset GetUtcNow() => _now;

        public override long GetTimestamp() => _now.Ticks;

        public void Advance(TimeSpan time) => _now += time;
    }

    /// <summary>One strong key.</summary>
    internal sealed class MemoryRegister : IStrongStore
    {
        private readonly Lock _gate = new();
        private long _versions;

        public StepResult Content { get; set; } = new(0);

        /// <summary>The response to every request, when set.</summary>
        public KvError? Error { get; set; }

        public ValueTask<KvResult<StrongResult>> ExecuteAsync(StrongRequest request, CancellationToken cancellationToken = default)
        {
            lock (_gate)
            {
                if (Error is not null)
                    return new(Error);
                StrongStep step = request.Steps.Single();
                bool holds = (step.IfVersion ?? Content.Version) == Content.Version;
                if (holds && step.Kind == StepKind.Put)
                    Content = new StepResult(++_versions) { Value = step.Value };
                return new(new StrongResult(holds, [Content]));
            }
        }
    }
}

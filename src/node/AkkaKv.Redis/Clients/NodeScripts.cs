using System.Text;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Scripting;

namespace AkkaKv.Redis.Clients;

/// <summary>The scripts of a node. Those of other nodes count too, so a client may load a script on one and run it on another.</summary>
internal sealed class NodeScripts
{
    private const string FindCall = "script.find";
    private const string LoadCall = "script.load";
    private const string FlushCall = "script.flush";
    private const string KillCall = "script.kill";
    private const int ShaDigits = 40;

    private readonly PeerNodes _peers;

    public NodeScripts(PeerNodes peers, ScriptOptions options, TimeProvider clock)
    {
        (_peers, Runner) = (peers, new ScriptRunner(options, clock));
        peers.Serve(FindCall, 2, call => Cache.Find(call.Keyword(1)) is { } script ? [script.Source] : []);
        peers.Serve(LoadCall, 2, call => Cache.Add(new Script(call[1]), isLoaded: true));
        peers.Serve(FlushCall, 1, _ => Cache.Clear());
        peers.Serve(KillCall, 1, _ => [Request.Digits(Runner.KillLongRuns())]);
    }

    public ScriptCache Cache { get; } = new();

    public ScriptRunner Runner { get; }

    /// <exception cref="RedisException">The script does not compile.</exception>
    public async ValueTask<Script> CompileAsync(byte[] source)
    {
        var script = new Script(source);
        if (Cache.Find(script.Sha) is { } known)
            return known;
        (await Runner.CompileAsync(script)).UnlessError();
        Cache.Add(script, isLoaded: false);
        return script;
    }

    /// <summary>Gives a script to all reachable nodes, so that it outlasts this one.</summary>
    /// <exception cref="RedisException">The script does not compile.</exception>
    public async ValueTask<Script> LoadAsync(byte[] source)
    {
        Script script = await CompileAsync(source);
        await _peers.AskAllAsync(Request.Of(LoadCall, source));
        return script;
    }

    public async ValueTask<Script?> FindAsync(string sha)
    {
        Script? script = Cache.Find(sha);
        if (script is not null || sha.Length != ShaDigits)
            return script;
        script = (await _peers.AskAllAsync(Request.Of(FindCall, Encoding.Latin1.GetBytes(sha)))).SelectMany(static sources => sources)
            .Select(static source => new Script(source)).FirstOrDefault(found => found.Sha == sha);
        if (script is not null)
            Cache.Add(script, isLoaded: true);
        return script;
    }

    /// <returns>The number of long scripts that will stop, on all reachable nodes.</returns>
    public async Task<int> KillAsync() => (await _peers.AskAllAsync(Request.Of(KillCall))).SelectMany(static counts => counts)
        .Sum(static count => Request.TryParseInteger(count, out long killed) ? (int)killed : 0);

    public Task FlushAsync() => _peers.AskAllAsync(Request.Of(FlushCall));
}

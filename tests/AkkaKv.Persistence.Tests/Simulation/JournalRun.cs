using System.Diagnostics;
using System.Text;
using AkkaKv.Persistence.Storage;
using AkkaKv.Persistence.Tests.Simulation.Checkers;
using AkkaKv.Persistence.Tests.Simulation.Clients;
using AkkaKv.Persistence.Tests.Simulation.World;

namespace AkkaKv.Persistence.Tests.Simulation;

/// <summary>One seed: the processes work under faults, the faults end, and a new process reads everything.</summary>
internal sealed class JournalRun
{
    private static readonly AsyncLocal<History?> Current = new();

    private readonly VirtualTime _time;
    private readonly Scenario _scenario;
    private readonly ModelStore _store;
    private readonly (RecordingClient Client, Task Work)[] _programs;
    private int _processes;

    // The journal's background work has no caller that would see a broken invariant.
    static JournalRun() => AppDomain.CurrentDomain.FirstChanceException += static (_, thrown) =>
    {
        if (thrown.Exception is UnreachableException broken)
            Current.Value?.Failures.Add(broken.Message);
    };

    private JournalRun(int seed, Mutant? mutant, Action<string>? print)
    {
        _time = new VirtualTime(seed, print);
        (_scenario, _store) = (new Scenario(_time), new ModelStore(_time) { Mutant = mutant });
        _programs = new (RecordingClient, Task)[_scenario.Processes];
    }

    public History History { get; } = new();

    public long HealedAt { get; private set; }

    public ulong Digest => _time.Digest;

    public long Requests => _store.Requests;

    /// <summary>Each begins with the name of its checker.</summary>
    public string[] Violations { get; private set; } = [];

    public static async Task<JournalRun> OfAsync(int seed, Mutant? mutant = null, Action<string>? print = null)
    {
        var run = new JournalRun(seed, mutant, print);
        Current.Value = run.History;
        if (await Record.ExceptionAsync(() => run._time.RunAsync(run.MainAsync)) is { } failure)
            run.History.Failures.Add($"{failure}");
        run.Violations = [.. Verdict.Of(run.History)];
        return run;
    }

    private async Task MainAsync()
    {
        if (_scenario.BeginsInLayout1)
            await AloneAsync(first => first.AppendAsync(new Append("a", 1, 1, Workload.Tags, 0) { PrefersLayout1 = true }, 0));
        _store.Faults = _scenario.Faults;
        Task restoring = RestoreAsync();
        for (; _time.Now < _scenario.End || !restoring.IsCompleted; await _time.SleepAsync(_time.Millis(0, 600)))
            Restart(static client => client.Process.IsDead);
        await restoring;

        (_store.Faults, HealedAt) = (new FaultRates(), History.Tick());
        _store.FullUntil = _time.Now;
        _time.Trace("", "the faults end");
        Restart(client => client.Process.IsDead || client.Restores < History.Restores.Count);
        await SettleAsync();
        await AloneAsync(AuditAsync);
        History.Stored.AddRange(_store.Keys.SelectMany(static key => TextsIn(key.Key, key.Value)));
    }

    private RecordingClient NewClient() => new(
        _time,
        _store,
        History,
        new VirtualProcess(_time, $"p{++_processes}") { Skew = ModelClient.DrawSkew(_time), Starvation = _scenario.Starvation },
        _scenario.Options);

    private void Restart(Predicate<RecordingClient> mustRestart)
    {
        for (int slot = 0; slot < _programs.Length; slot++)
        {
            if (_programs[slot].Client is { } old && !mustRestart(old))
                continue;
            _programs[slot].Client?.Kill();
            RecordingClient client = NewClient();
            _programs[slot] = (client, client.Process.RunAsync(new Workload(_time, _scenario, History, client).RunAsync, default));
        }
    }

    // It stays alive afterwards, to finish its background work.
    private async Task AloneAsync(Func<RecordingClient, Task> work)
    {
        RecordingClient client = NewClient();
        await client.Process.RunAsync(client.ConnectAsync, default);
        await client.Process.RunAsync(() => work(client), default);
    }

    private async Task RestoreAsync()
    {
        for (int number = 1; number <= _scenario.Restores; number++)
        {
            await _time.SleepAsync((_time.Random.Next(2) * _scenario.WavePeriod) + _scenario.UntilNextWave(_time.Now) + _time.Millis(0, 300));
            _time.Trace("", "backup");
            (long instant, var backup) = (History.Tick(), _store.Backup());
            await _time.SleepAsync(_scenario.WavePeriod + _time.Millis(-300, 300));
            await _store.RestoreAsync(
                backup, $"{number}", new VirtualProcess(_time, "tool"), () => History.Restores.Add(new Restore(instant, History.Tick())));
        }
    }

    // All calls must end, and the live queries must catch up without the help of a later call.
    private async Task SettleAsync()
    {
        Task work = Task.WhenAll(_programs.Select(static program => program.Work));
        if (await Task.WhenAny(work, _time.SleepAsync(TimeSpan.FromMinutes(2))) != work)
            throw new TimeoutException($"Calls hang: {string.Join(", ", _programs.SelectMany(static program => program.Client.Open))}");
        await work;
        long quiet = History.Tick();
        await _time.SleepAsync(TimeSpan.FromSeconds(45));
        foreach ((RecordingClient client, _) in _programs)
        {
            client.Open.OfType<Read>().ToList().ForEach(live => live.CompleteUpTo = quiet);
            if (client.Journal.OrderWarning is { } warning)
                History.Failures.Add($"{client.Process.Name} still says: {warning}");
        }
    }

    private async Task AuditAsync(RecordingClient auditor)
    {
        var timeline = new Timeline(History.After(History.Restores.Count));
        if (_scenario.Ids.Where(timeline.HasUnfinishedErasure).ToArray() is { Length: > 0 } interrupted)
            await auditor.EraseAsync(new Erase(interrupted));
        History.AuditAt = History.Tick();
        foreach (string stream in Workload.Tags.Select(static tag => StreamNames.Tags + tag).Append(StreamNames.All))
            await auditor.QueryAsync(new Read(stream, 0));
        foreach (string id in _scenario.Ids)
        {
            await auditor.LoadAsync(new SnapshotLoad(id));
            await auditor.RecoverAsync(new Read(StreamNames.Events + id, 1) { IsRecovery = true });
        }

        await auditor.ListIdsAsync(new IdListing());
        History.Failures.AddRange(History.Calls
            .Where(call => call.Process == auditor.Process.Name && !call.HasReturned).Select(static call => $"{call} fails without faults"));
    }

    private static List<StoredText> TextsIn(string key, ModelKey found)
    {
        (List<StoredText> texts, byte[] prefix) = ([], Encoding.ASCII.GetBytes(RecordingClient.TextPrefix));
        for (ReadOnlySpan<byte> rest = found.Stored.Value.Span; rest.IndexOf(prefix) is >= 0 and var at; rest = rest[(at + 1)..])
        {
            bool isOrphan = found.Writer is not { IsDead: false, Name: not "tool" };
            if (rest[at..].Contains((byte)';'))
                texts.Add(new StoredText(key, RecordingClient.CallOf(rest[at..]), isOrphan));
        }

        return texts;
    }
}

using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Persistence.Tests.Storage;

namespace AkkaKv.Persistence.Tests.Simulation.World;

/// <summary>The connection of one process to the store. It delays and loses requests and replies, and draws the other faults.</summary>
internal sealed class ModelClient(VirtualTime time, ModelStore store, VirtualProcess process, Action crash)
    : IStrongStore, IKeyWatcher, IKeyLister
{
    private static readonly KvError Unavailable = FakeStore.Unknown with { Outcome = KvOutcome.NotAttempted };
    private static readonly KvError Full = new(KvErrorCode.InsufficientStorage, "The nodes are full.");

    private FaultRates Faults => store.Faults;

    public static TimeSpan DrawSkew(VirtualTime time) => TimeSpan.FromSeconds(time.Pick([-30, 0, 30])) + time.Millis(-50, 50);

    public ValueTask<KvResult<StrongResult>> ExecuteAsync(StrongRequest request, CancellationToken cancellationToken)
    {
        StrongStep step = request.Steps.Single();
        string key = FakeStore.KeyOf(step);
        Disturb(key);
        bool isSlow = step.Kind != StepKind.Get && Faults.SlowKeys is { } prefix && key.StartsWith(prefix, StringComparison.Ordinal);
        return CallAsync<StrongResult>(Serve, stalls: isSlow && time.Chance(0.125));

        void Serve(Action<KvResult<StrongResult>> reply)
        {
            if (store.IsDown(key) || time.Chance(Faults.Unknown))
                time.After(time.Millis(1, store.IsDown(key) ? 1500 : 100), ErrorOf(step, reply));
            else
                reply(store.HasSpaceFor(step) ? Apply(step, process) : Full);
        }
    }

    public ValueTask<KvResult<KeyList>> ListKeysAsync(KeyQuery query, CancellationToken cancellationToken) => CallAsync<KeyList>(reply =>
    {
        EntryKey[] keys = [.. store.Keys.Keys.Select(key => EntryKey.FromText(query.Bucket, key)).Where(key => query.Includes(key.Name.Span))];
        reply(store.HasOutage ? Unavailable : new KeyList(keys, null));
    });

    public ValueTask<KvResult<KeyEventPage>> PollEventsAsync(WatchQuery query, CancellationToken cancellationToken) =>
        CallAsync<KeyEventPage>(reply =>
        {
            int cursor = query.Cursor is null ? store.Events.Count : int.Parse(query.Cursor, CultureInfo.InvariantCulture);
            bool hasReplied = false;
            if (query.Cursor is null || cursor < store.Events.Count)
            {
                Reply();
                return;
            }

            store.OnNextEvent(Reply);
            time.After(query.Wait, Reply);

            void Reply()
            {
                if (!hasReplied)
                    reply(PageAfter(cursor));
                hasReplied = true;
            }
        });

    private KvResult<KeyEventPage> PageAfter(int cursor)
    {
        if (time.Chance(Faults.WatchGap / 2))
            return Unavailable;
        List<KeyEvent> events = time.Chance(Faults.WatchGap / 2) ? [new KeyEvent(KeyEventKind.Lost)] : store.Events[cursor..];
        return new KeyEventPage(events, $"{store.Events.Count}", store.HasOutage ? ["node"] : []);
    }

    private StrongResult Apply(StrongStep step, VirtualProcess? writer) =>
        store.Mutant is { } mutant ? mutant.Send(process.Name, step, sent => store.Apply(sent, writer)) : store.Apply(step, writer);

    private Action ErrorOf(StrongStep step, Action<KvResult<StrongResult>> reply)
    {
        if (step.Kind == StepKind.Get)
            return () => reply(Unavailable);
        if (!store.IsDown(FakeStore.KeyOf(step)) && time.Chance(0.5))
        {
            // Only the reply is lost.
            Apply(step, process);
        }
        else
        {
            // A write that has missed its quorum has this one event, also if it takes effect later.
            store.Publish(step, isIndeterminate: true);
            if (time.Chance(0.5))
                time.After(time.Millis(0, time.Pick([20, 300, 8000])), () => Apply(step, writer: null));
        }

        return () => reply(FakeStore.Unknown);
    }

    private void Disturb(string key)
    {
        if (time.Chance(Faults.Crash))
            crash();
        if (time.Chance(Faults.Pause))
        {
            time.Trace(process.Name, "pauses");
            process.Pause(time.Millis(0, time.Pick([500, 12_000])));
        }

        if (time.Chance(Faults.ClockJump))
            process.Skew = DrawSkew(time);
        if (time.Chance(Faults.Full))
        {
            time.Trace("", "the store is full");
            store.FullUntil = time.Now + time.Millis(0, time.Pick([300, 12_000]));
        }

        if (time.Chance(Faults.Outage))
            store.TakeDown(ModelStore.PartitionOf(time.Chance(0.25) ? "order" : key), time.Millis(0, time.Pick([2000, 15_000])));
    }

    private ValueTask<KvResult<T>> CallAsync<T>(Action<Action<KvResult<T>>> serve, bool stalls = false)
        where T : class
    {
        var replied = new TaskCompletionSource<KvResult<T>>();
        store.Requests++;
        time.After(stalls ? time.Millis(0, 8000) : Latency(), () => serve(result => time.After(Latency(), () => replied.SetResult(result))));
        return new ValueTask<KvResult<T>>(replied.Task);
    }

    private TimeSpan Latency() => time.Millis(0.1, time.Chance(Faults.Stall) ? 8000 : time.Chance(Faults.Delay) ? 200 : 1.5);
}

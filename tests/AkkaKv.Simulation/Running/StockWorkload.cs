using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>Buyers who decrement two stocks until these are empty, and repeat their orders by id.</summary>
/// <remarks>
/// One stock is a counter in one register. The other is the same plain number in two buckets, and its orders also check that a third key
/// is absent, which a further client creates and deletes.
/// </remarks>
internal sealed class StockWorkload : IWorkload, IWorldObserver
{
    private const string Bucket = "strong:stock";
    private const string OtherBucket = "strong:stock-2";
    private const int Bursts = 6;
    private const int FinalTriesMax = 20;

    private static readonly StrongStep Counter = new(StepKind.Get, "counter"u8.ToArray());
    private static readonly StrongStep[] Pair =
        [new(StepKind.Get, "left"u8.ToArray()), new(StepKind.Get, "right"u8.ToArray()) { Bucket = OtherBucket }];
    private static readonly StrongStep Closed = new(StepKind.Check, "closed"u8.ToArray()) { IfVersion = 0 };

    private readonly SimWorld _world;
    private readonly RandomSource _random;
    private readonly StrongRequests _requests;
    private readonly BurstSessions _sessions;
    private readonly VoterCopies[] _copies;
    private readonly Stock[] _stocks;
    private bool _wasIntact = true;

    public StockWorkload(SimWorld world, long durationTicks)
    {
        (_world, _random) = (world, world.Streams.Of("stock"));
        _requests = new StrongRequests(world, _random);
        _sessions = new BurstSessions(world, durationTicks, Bursts, continueChance: 0.6);
        _stocks = [new Stock([Counter], _random.Of(5, 20, 60)), new Stock(Pair, _random.Of(5, 20, 60))];
        _copies = [.. Pair.Append(Counter).Append(Closed)
            .Select(step => VoterCopies.OfOrdered(world, StoreKey.Holding(step.Bucket ?? Bucket, step.Key.Span)))];
        world.Observers.Add(this);
    }

    public bool IsOver => _sessions.AreOver;

    private bool IsIntact => _wasIntact &= Array.TrueForAll(_copies, static copies => copies.AreIntact);

    public void Start()
    {
        foreach (Stock stock in (Stock[])[_stocks[0], _stocks[0], _stocks[1], _stocks[1], _stocks[1]])
            _sessions.Start(_random, () => IsIntact, next => Buy(stock, next));
        _sessions.Start(_random, () => IsIntact, next =>
        {
            StrongStep step = Closed with { Kind = _random.Chance(0.3) ? StepKind.Put : StepKind.Delete, IfVersion = null };
            Send(new StrongRequest(Bucket, [step]), tries: 1, (_, _) => next());
        });
    }

    public void WriteStaged(SimNode node, NodeStore store, StoreWriteRequest write)
    {
        foreach (VoterCopies copies in write.Key.IsDecision ? _copies : [])
            copies.Add(write.Key);
    }

    public void Check()
    {
        foreach (Stock stock in _stocks)
        {
            var read = new StrongRequest(Bucket, stock.Keys);
            StrongResult? last =
                stock.IsFilled ? _world.Await<StrongResult?>(done => Send(read, FinalTriesMax, (one, _) => done(one))) : null;
            string? excuse = !IsIntact ? Excuses.LostMajority : last is null ? "not filled, or not readable" : null;
            _world.Excuses.Checks("stocks, to their end", excuse);
            _world.Counts.Add(RunCount.StockOrders, stock.Orders.Count(static order => order.Result is { Succeeded: true }));
            if (new StockChecker(stock.Units, stock.Keys.Length, stock.Orders).Check(last) is { } broken)
                _world.Fail(broken.Promise, broken.Story);
        }
    }

    private void Buy(Stock stock, Action next)
    {
        if (!stock.IsFilled)
        {
            Fill(stock, next);
            return;
        }

        var order = new StockOrder(_random.Between(1, 3));
        IEnumerable<StrongStep> steps = stock.Keys.Select(key => key with { Kind = StepKind.Decrement, Amount = order.Amount });
        steps = stock.Keys == Pair ? steps.Append(Closed) : steps;
        var request = new StrongRequest(Bucket, [.. steps]) { Id = $"order-{stock.Orders.Count}" };
        stock.Orders.Add(order);
        Send(request, tries: 3, (result, isRefused) =>
        {
            (order.Result, order.IsRefused) = (result, isRefused);
            next();
        });
    }

    // The keys are never deleted, so only one of these requests writes.
    private void Fill(Stock stock, Action next)
    {
        (string text, string? type) =
            stock.Keys == Pair ? ($"{stock.Units}", null) : ($$"""{"$counter":{{stock.Units}}}""", ContentTypes.Structured);
        StrongStep[] puts = Array.ConvertAll(
            stock.Keys, key => key with { Kind = StepKind.Put, IfVersion = 0, Value = Encoding.ASCII.GetBytes(text), ContentType = type });
        Send(new StrongRequest(Bucket, puts), tries: 1, (result, _) =>
        {
            stock.IsFilled |= result is not null;
            next();
        });
    }

    /// <param name="done">Gets the result if it is known, and whether every attempt was refused.</param>
    private void Send(StrongRequest request, int tries, Action<StrongResult?, bool> done, bool wereRefused = true)
    {
        SimNode node = _random.Of<SimNode>([.. _world.Members]);
        _requests.Send(node, request, result =>
        {
            bool isRefused = wereRefused && result.Error is { Outcome: KvOutcome.NotAttempted };

            // Few replies are lost to faults, so a client also drops some.
            if (tries > 1 && (!result.IsSuccess || (request.Id is not null && _random.Chance(0.3))))
                _world.After(_random.Micros(1_000, 200_000), () => Send(request, tries - 1, done, isRefused));
            else
                done(IsIntact ? result.ValueOrDefault : null, isRefused);
        });
    }

    private sealed record Stock(StrongStep[] Keys, int Units)
    {
        public List<StockOrder> Orders { get; } = [];

        public bool IsFilled { get; set; }
    }
}

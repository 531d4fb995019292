using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>Clients that send pipelines of appends and reads to a few keys, at the same moments.</summary>
/// <remarks>With tiny pages the keys are lists, which do not travel. So an owner runs its reads on its own copy.</remarks>
internal sealed class PipelineWorkload
{
    private const int Keys = 3;
    private const int Bursts = 5;
    private const int CommandsMax = 4;
    private const int ElementDigits = 40;
    private const long PatienceTicks = 3 * TimeSpan.TicksPerSecond;

    private readonly SimWorld _world;
    private readonly RandomSource _random;
    private readonly StoreKey[] _keys;
    private readonly VoterCopies[] _copies;
    private readonly List<PipelineStep> _history = [];
    private int _sessions;

    public PipelineWorkload(SimWorld world)
    {
        (_world, _random) = (world, world.Streams.Of("pipelines"));
        _keys = [.. Enumerable.Range(0, Keys).Select(static key => StoreKey.Of(OrderedCalls.Bucket, Encoding.ASCII.GetBytes($"p{key}")))];
        _copies = Array.ConvertAll(_keys, key => VoterCopies.OfOrdered(world, key));
    }

    public bool IsOver => _sessions == 0;

    public void Start(long durationTicks)
    {
        for (int burst = 1; burst <= Bursts; burst++)
        {
            foreach ((double writes, int pipelines) in new[] { (1.0, 6), (0.5, 2), (0.0, 6) })
            {
                _sessions++;
                _world.After((burst * durationTicks / (Bursts + 1)) + _random.Micros(10, 2_000), () => Run(AnyNode(), writes, pipelines));
            }
        }
    }

    public void Check()
    {
        _world.Await<bool>(done => Send(AnyNode(), [.. Enumerable.Range(0, Keys).Select(static key => (key, false))], done));
        PipelineChecker.Check(_world, _history);
    }

    private SimNode AnyNode() => _random.Of<SimNode>([.. _world.Members]);

    private void Run(SimNode node, double writes, int left)
    {
        (int, bool)[] commands =
            [.. Enumerable.Range(0, _random.Between(1, CommandsMax)).Select(_ => (_random.Next(Keys), _random.Chance(writes)))];
        Send(node, commands, isServed =>
        {
            if (isServed && left > 1)
                Run(node, writes, left - 1);
            else
                _sessions--;
        });
    }

    private void Send(SimNode node, (int Key, bool Writes)[] commands, Action<bool> done)
    {
        int first = _history.Count;
        PipelineStep[] steps = [.. commands.Select((one, at) => new PipelineStep(first + at, first, one.Key, one.Writes, _world.Now))];
        _history.AddRange(steps);
        int? majority = _world.Shape.Majority;

        // Only pipelines with the defaults are forwarded, and those are majorities of up to three copies.
        RequestOptions options = _world.Shape.Replicas <= 3 && _random.Chance(0.6)
            ? RequestOptions.Default
            : new(N: null, majority, majority, Timeout: TimeSpan.FromMilliseconds(_random.Of(50, 300, 1500)));
        options = options with { WithoutContext = true };
        var request = new GatewayRunRequest(OrderedCalls.Bucket, Array.ConvertAll(steps, CommandOf), options, default);
        _world.Calls.Ask(node, request.Hashed!, to => request with { ReplyTo = to }, PatienceTicks, reply =>
        {
            string? excuse = Array.TrueForAll(_copies, static copies => copies.AreIntact) ? null : Excuses.LostMajority;
            if (reply is GatewayRunResponse response && _world.Excuses.Checks("pipelines", excuse))
                Array.ForEach(steps, step => Record(step, response));
            done(steps[0].IsAcknowledged);
        });
    }

    private RunCommand CommandOf(PipelineStep step)
    {
        string line = (_world.Shape.HasTinyPages, step.Writes) switch
        {
            (false, true) => $"append p{step.Key} {step.Number},",
            (false, false) => $"get p{step.Key}",
            (true, true) => $"rpush p{step.Key} {$"{step.Number},".PadLeft(ElementDigits, '0')}",
            (true, false) => $"lrange p{step.Key} 0 -1",
        };
        return new(_keys[step.Key], new CommandOperation([.. line.Split(' ').Select(Encoding.ASCII.GetBytes)], IsResp3: false));
    }

    private void Record(PipelineStep step, GatewayRunResponse response)
    {
        KvResult<OperationResult> result = response.Results.ElementAtOrDefault(step.Number - step.Pipeline);
        (step.Returned, step.IsAcknowledged) = (_world.Now, result.IsSuccess);
        step.IsRefused = !result.IsSuccess && result.Error is null or { Outcome: KvOutcome.NotAttempted };
        if (result.IsSuccess && !step.Writes)
        {
            string[] lines = Encoding.ASCII.GetString(result.Value.Reply.Span).Split("\r\n");
            string log = string.Concat(lines.Where(static line => line.EndsWith(',')));
            step.Found = [.. log.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(int.Parse)];
        }
    }
}

using AkkaKv.Api;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Intents;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Upgrades;

/// <summary>Applies a committed intent to the copy of its key, as the key's primary would have.</summary>
internal sealed class IntentReplay(StoreKey key, Intent intent, BucketCatalog buckets)
{
    // The commands have passed the limits of their cluster, which a backup does not know.
    private const int BytesMax = 512 << 20;

    private static readonly ReplicaOptions Unlimited = new() { ShareBytesMax = BytesMax, IsReplay = true };

    private readonly WithoutNode _context = new();

    /// <summary>The object that the intent has in the place of commands; else null.</summary>
    public SiblingSet? Draft { get; init; }

    /// <summary>Gives each write of an ordinary key its ballot; null for a result that is only read.</summary>
    public Func<Dot>? NextBallot { get; init; }

    private long DefaultExpiryMillis => buckets.DefaultExpiryOf(key, intent.NowMillis);

    public SiblingSet On(SiblingSet stored)
    {
        if (Draft is not null)
            return Layers.AfterDraft(stored, Draft);
        SiblingSet set = stored.WithIntent(default), prepared = Layers.AtBasis(set, intent.Basis);
        if (intent.HasLostString(prepared))
            return set;
        SiblingSet after = intent.Commands.Aggregate(prepared, Run);
        return prepared == set ? after : Layers.WithUnorderedOf(after, set);
    }

    public RegisterContent On(RegisterContent content, RegisterState state)
    {
        var origin = new RegisterRequest(key, new StrongRequest(key.Bucket, []), intent.NowMillis, IsClockAhead: false)
        {
            DefaultExpiryMillis = DefaultExpiryMillis,
        };
        var value = new RegisterValue(content, origin, (long)state.Accepted + 1, BytesMax) { Key = key, NowMillis = intent.NowMillis };
        RegisterValue cleared = value.WithoutIntent();
        return (Draft is null ? cleared.Replay(_context, intent) : cleared.Adopt(Draft, intent)).Content;
    }

    private SiblingSet Run(SiblingSet set, CommandOperation command)
    {
        if (command.Command is null)
            throw new FormatException(key.ToString());
        long now = intent.NowMillis;
        Sibling[]? found = command.Overwrites ? null : ClientView.SiblingsOf(set, now, withoutValues: false, forCommands: true);
        var run = new CommandRun(found, now, BytesMax, _context.Random)
        {
            DefaultExpiryMillis = DefaultExpiryMillis,
            Work = WorkLimits.OfReplay,
        };
        run.Run(command);
        if (!run.IsChanged)
            return set;
        var (put, changes) = run.ToWrite(wasWritten: true);
        long expiresAt = put?.ExpiresAt?.ToUnixTimeMilliseconds() ?? 0;
        var content = new ValueContent(put?.Value ?? default, put?.ContentType, now, expiresAt, IsTombstone: put is null);
        var write = new ReplicaPutRequest(key, set.Seen, content, LastWriteWins: false, Ticket: 0, default) { Changes = changes };
        Dot ballot = NextBallot?.Invoke() ?? new Dot(OrderBallot.Writer, OrderBallot.LatestOf(set.Seen) + 1);
        WriteEffect effect = PutRules.EffectOf(set, set.WithoutHidden(now), write, ballot, now, Unlimited);
        return effect.Refusal is null ? effect.Set : throw new FormatException(key.ToString());
    }

    /// <summary>A replay has the same result on every node, so it needs nothing of one. Its commands have their own seeds.</summary>
    private sealed class WithoutNode : IActorContext
    {
        public Address Self => default;

        public TimeSpan Now => default;

        public DateTimeOffset WallNow => default;

        public RandomSource Random { get; } = new(0);

        public void Send(Address to, Message message) => throw new InvariantException("a replay sends nothing");

        public TimerId StartTimer(TimeSpan delay, Message message) => throw new InvariantException("a replay does not wait");

        public void CancelTimer(TimerId timer) => throw new InvariantException("a replay has no timer");

        public Address Spawn(ActorRole role, Actor actor) => throw new InvariantException("a replay starts no actor");

        public void Stop() => throw new InvariantException("a replay is no actor");

        public void Count(Counter counter, long amount = 1)
        {
            // Only a node has counters.
        }
    }
}

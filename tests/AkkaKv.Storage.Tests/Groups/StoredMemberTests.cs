using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;
using AkkaKv.Storage.Log;
using AkkaKv.Storage.Tests.Faults;

namespace AkkaKv.Storage.Tests.Groups;

/// <summary>Three real members, each on a real store.</summary>
public class StoredMemberTests
{
    private const uint All = 0b111;

    private readonly Queue<(int From, SendMessage Send)> _network = new();
    private readonly RandomSource _random = new(1);
    private readonly Node[] _nodes = new Node[3];
    private TimeSpan _now;

    [Theory]
    [InlineData(Durability.Always)]
    [InlineData(Durability.None)]
    public void Committed_entries_survive_a_power_cut_and_reach_a_follower_from_the_leaders_disk(Durability durability)
    {
        for (int rank = 0; rank < 3; rank++)
            Start(rank, new LogRig(new FakeDisk(), StoreDriver.Options() with { Durability = durability }));
        Run(rounds: 40, reachable: 0b011);
        RaftMember leader = _nodes.Single(static node => node.Member.Leader is not null).Member;
        for (int value = 1; value <= 100; value++)
            leader.Leader!.Propose(new[] { (byte)value }, [], needsSync: false);
        Run(rounds: 20, reachable: 0b011);
        leader.Log.Commit.ShouldBe(leader.Log.Last.Index);

        for (int rank = 0; rank < 3; rank++)
            Start(rank, _nodes[rank].Rig.Restart(Survival.Nothing));
        _network.Clear();
        Run(rounds: 60, All);

        foreach (Node node in _nodes)
            Enumerable.Range(1, 100).Where(value => node.Rig.ValueOf($"key-{value}").Length == 0).ShouldBeEmpty();
    }

    private void Start(int rank, LogRig rig)
    {
        (DurableLog log, StoredLog stored) = rig.Groups.Open(LogRig.Name);
        var options = new RaftOptions(rank, Voters: 3) { CacheBytesMax = 0 };
        _nodes[rank] = new Node(rig, log, new RaftMember(options, stored, _random, estimateTerm: () => 1000));
    }

    private void Run(int rounds, uint reachable)
    {
        for (var tick = TimeSpan.FromMilliseconds(30); rounds > 0; rounds--, _now += tick)
        {
            (int From, SendMessage Send)[] messages = [.. _network];
            _network.Clear();
            foreach ((int rank, (LogRig rig, DurableLog log, RaftMember member)) in _nodes.Index())
            {
                member.BeginPass(_now);
                member.OnReachable((reachable >> rank & 1) == 1 ? reachable : 0);
                member.OnStart(term: 1);
                log.Report(member);
                member.OnApplied(member.Log.Applicable);
                foreach ((int from, SendMessage send) in messages.Where(message => message.Send.To == rank))
                    member.Receive(from, send.Message);
                foreach (RaftEffect effect in member.EndPass())
                    Begin(rank, effect);
                rig.Wait(tick);
            }
        }
    }

    private void Begin(int rank, RaftEffect effect)
    {
        (LogRig rig, DurableLog log, _) = _nodes[rank];
        switch (effect)
        {
            case SendMessage send:
                _network.Enqueue((rank, send));
                break;
            case StoreWrite write:
                log.Write(write);
                break;
            case ReadEntries read:
                log.Read(read);
                break;
            case MarkApplied { Entry: var entry }:
                if (entry.Body.Span is [var value])
                    rig.WriteKey($"key-{value}", [value]);
                log.OnApplied(entry);
                break;
            default:
                throw new InvalidOperationException($"The leader's store has all entries; found {effect}.");
        }
    }

    private sealed record Node(LogRig Rig, DurableLog Log, RaftMember Member);
}
